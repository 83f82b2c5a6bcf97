package binlog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
)

// A binlog file and offset are valid only on the server that wrote them, but MariaDB servers
// have no unique ID. All nodes of a Galera cluster share one server_id, as do all servers that
// use the default. cdcd therefore verifies a file and offset by querying the GTIDs that precede
// them.

// PlaceQuery returns a MariaDB query for the GTIDs that precede the file and offset of p. The
// result is NULL if the file does not exist or no event starts at the offset.
func PlaceQuery(p event.Position) string {
	return fmt.Sprintf("SELECT BINLOG_GTID_POS(%s, %d)", quoteFile(p.File), p.Offset)
}

// quoteFile returns a file name as a string literal.
func quoteFile(name string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `''`).Replace(name) + "'"
}

// verifyMariaDBOffset is [VerifyOffset] for MariaDB.
func verifyMariaDBOffset(ctx context.Context, query queryFunc, p event.Position) (bool, error) {
	if p.GTIDs == nil {
		return true, nil
	}
	result, err := compareMariaDBOffset(ctx, query, p)
	if err == nil && result == offsetInvalid {
		err = checkReuse(ctx, query, event.MariaDB, p, p.File)
	}
	return result == offsetValid, err
}

// compareMariaDBOffset compares the GTIDs of p with those before its file and offset. The result
// is offsetUnknown if the offset is unusable, but consistent with an unchanged binlog.
func compareMariaDBOffset(ctx context.Context, query queryFunc, p event.Position) (offsetResult, error) {
	if p.Offset >= 1<<32 { // BINLOG_GTID_POS returns NULL
		if result, err := compareFileSize(ctx, query, p.File, p.Offset); err != nil || result == offsetValid {
			return offsetUnknown, err
		}
		return offsetInvalid, nil
	}
	rows, err := query(ctx, PlaceQuery(p))
	if isDeletedFile(err) { // a dump by GTIDs fails if it needs the file
		return offsetUnknown, nil
	}
	if err != nil || len(rows) != 1 || len(rows[0]) != 1 {
		return offsetUnknown, err
	}
	if !rows[0][0].Valid {
		return offsetInvalid, nil
	}
	logged, err1 := gtid.ParseMariaDBSet(rows[0][0].String)
	read, err2 := gtid.ParseMariaDBSet(p.GTIDs.String())
	switch err := errors.Join(err1, err2); {
	case err != nil:
		return offsetUnknown, err
	case slices.Equal(logged, read):
		return offsetValid, nil
	case containsDomains(read, logged) && slices.ContainsFunc(logged, func(g gtid.MariaDB) bool { return slices.Contains(read, g) }):
		// After a failover, the position may be ahead of its offset in some domains.
		return offsetUnknown, nil
	}
	return offsetInvalid, nil
}

// containsDomains reports whether set has reached the sequence number of other in each domain.
func containsDomains(set, other gtid.MariaDBSet) bool {
	return !slices.ContainsFunc(other, func(g gtid.MariaDB) bool { return !set.Contains(g) })
}

// IsSameNode reports whether p was read from the current binlog of the MariaDB server of cfg,
// rather than from another server, which may have the same server_id. instance is the
// Config.Instance with which p was read, or "" if that is unknown. query runs on the same server.
func IsSameNode(ctx context.Context, cfg Config, query func(context.Context, string) ([][]sql.NullString, error), p event.Position, instance string) (_ bool, err error) {
	if p.Server != cfg.Server {
		return false, nil
	}
	cfg = cfg.withDefaults()
	f, known := parseFingerprint(p, cfg.Server)
	file, offset := offsetUnknown, offsetInvalid
	if known {
		if file, err = f.compare(ctx, cfg); err != nil || file == offsetInvalid {
			return false, err
		}
	}
	if p.File != "" {
		if offset, err = compareMariaDBOffset(ctx, query, p); err != nil {
			return false, err
		}
	}
	switch previous := cmp.Or(f.instance, instance); {
	case previous != "" && previous != cfg.Instance:
		return file == offsetValid && offset == offsetValid, nil // only the host name has changed
	case offset != offsetInvalid, p.File == "" && file != offsetFileGone:
		return true, nil
	}
	server, err := Inspect(ctx, query, event.MariaDB, position.Files)
	if err != nil || !server.HasPurgedFile(cmp.Or(p.File, f.name)) {
		return false, err
	}
	return position.Covers(server.Oldest.Position, event.Position{Flavor: event.MariaDB, GTIDs: p.GTIDs})
}
