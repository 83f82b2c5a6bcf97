package binlog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

// Inspect reads the facts about a server's binlog that determine whether a reader can continue there.
func Inspect(ctx context.Context, query queryFunc, flavor event.Flavor, scope position.Scope) (s position.Facts, err error) {
	readGTIDs, needsFiles := readMySQLGTIDs, scope == position.Files
	if flavor == event.MariaDB {
		readGTIDs, needsFiles = readMariaDBGTIDs, scope >= position.Retained
	}
	if !needsFiles {
		return readGTIDs(ctx, query, "")
	}
	files, err := listBinlogFiles(ctx, query)
	isFirstDeleted := len(files) > 0 && files[0].isDeleted()
	if files = slices.DeleteFunc(files, listedFile.isDeleted); len(files) == 0 {
		return s, cmp.Or(err, fmt.Errorf("%w: it lists no files", ErrDump))
	}
	switch s, err = readGTIDs(ctx, query, files[0].name); {
	case err != nil:
	case flavor == event.MariaDB && !s.Logged.Without(s.End.Before).Empty(): // a domain has several sources
		s.Oldest.State, err = stateBefore(ctx, query, flavor, files[0].name)
	case flavor != event.MariaDB && s.HasGTIDs && isFirstDeleted: // gtid_purged omits the deleted files
		var previous position.Set
		previous, err = stateBefore(ctx, query, flavor, files[0].name)
		s.Oldest.Before = s.Oldest.Before.Union(previous)
		s.Oldest.GTIDs = event.GTIDText(s.Oldest.Before.String())
	}
	s.Oldest.Server, s.Oldest.File, s.Oldest.Offset = s.ID, files[0].name, uint64(len(magic))
	for _, f := range files {
		s.Files, s.End.File, s.End.Offset = append(s.Files, f.name), f.name, f.size
	}
	return s, err
}

// stateBefore returns the Previous_gtids or the Gtid_list of a file.
func stateBefore(ctx context.Context, query queryFunc, flavor event.Flavor, file string) (position.Set, error) {
	events, err := listEvents(ctx, query, file, uint64(len(magic)), 3) // Start_encryption may be the second
	if err != nil {                                                    // the file may have just been purged
		return position.Set{}, fmt.Errorf("%w: read the start of binlog file %s: %w", errConnectionLost, file, problem.Quote(err))
	}
	for _, e := range events {
		if e.kind == "Previous_gtids" || e.kind == "Gtid_list" {
			return position.ParseSet(flavor, strings.Trim(e.info, "[]"))
		}
	}
	return position.Set{}, nil
}

func readMySQLGTIDs(ctx context.Context, query queryFunc, _ string) (position.Facts, error) {
	// A GTID moves from gtid_owned to gtid_executed on commit. Reading them in that order
	// ensures that it appears in at least one.
	row, err := queryRow(ctx, query, "@@GLOBAL.gtid_owned", "@@GLOBAL.gtid_executed", "@@GLOBAL.gtid_purged", "@@GLOBAL.gtid_mode", "@@GLOBAL.server_uuid")
	if err != nil {
		return position.Facts{}, err
	}
	end, err1 := parseGTIDs(event.MySQL, row[1].String)
	oldest, err2 := parseGTIDs(event.MySQL, row[2].String)
	return position.Facts{
		ID: row[4].String, HasGTIDs: row[3].String == "ON",
		Logged: end.Before, Applied: position.MySQLSet(parseOwned(row[0].String)), Oldest: oldest, End: end,
	}, errors.Join(err1, err2)
}

// readMariaDBGTIDs reads only the scope position.Executed if firstFile is "".
func readMariaDBGTIDs(ctx context.Context, query queryFunc, firstFile string) (position.Facts, error) {
	purged, galera := "''", "''"
	if firstFile != "" {
		purged = fmt.Sprintf("BINLOG_GTID_POS(%s, %d)", quoteFile(firstFile), len(magic))
		// A build without Galera has no variable wsrep_on.
		galera = "(SELECT variable_value FROM information_schema.global_variables WHERE variable_name = 'wsrep_on')"
	}
	row, err := queryRow(ctx, query, purged, "@@GLOBAL.gtid_binlog_pos", "@@GLOBAL.gtid_binlog_state", "@@GLOBAL.gtid_slave_pos", "@@GLOBAL.server_id", galera)
	if err != nil {
		return position.Facts{}, err
	}
	if firstFile != "" && !row[0].Valid {
		return position.Facts{}, concurrentPurgeError(firstFile)
	}
	oldest, err1 := parseGTIDs(event.MariaDB, row[0].String)
	end, err2 := parseGTIDs(event.MariaDB, row[1].String)
	logged, err3 := position.ParseSet(event.MariaDB, row[2].String)
	applied, err4 := position.ParseSet(event.MariaDB, row[3].String)
	return position.Facts{
		ID: row[4].String, HasGTIDs: true, Galera: row[5].String == "ON",
		Logged: logged, Applied: applied, Oldest: oldest, End: end,
	}, errors.Join(err1, err2, err3, err4)
}

// queryRow selects expressions, and removes the line breaks that MySQL prints in GTID sets.
func queryRow(ctx context.Context, query queryFunc, expressions ...string) ([]sql.NullString, error) {
	rows, err := query(ctx, "SELECT "+strings.Join(expressions, ", "))
	if err != nil || len(rows) != 1 || len(rows[0]) != len(expressions) {
		return nil, cmp.Or(err, errors.New("cannot parse the server's GTID variables; bypass any SQL proxy, or report a bug"))
	}
	for i, cell := range rows[0] {
		rows[0][i].String = strings.ReplaceAll(cell.String, "\n", "")
	}
	return rows[0], nil
}

// inspectServer reads all facts on a new connection.
func inspectServer(ctx context.Context, cfg Config) (s position.Facts, err error) {
	err = queryServer(ctx, cfg, func(query queryFunc) (err error) {
		s, err = Inspect(ctx, query, cfg.Flavor, position.Files)
		return err
	})
	if err != nil {
		return s, fmt.Errorf("inspect the binlog of %s:%d: %w", cfg.Host, cfg.Port, err)
	}
	s.Oldest.Server = cfg.Server // the reader's positions have that name, which may be ""
	return s, nil
}

// concurrentPurgeError returns the retryable error for a file that was purged after it was listed.
func concurrentPurgeError(file string) error {
	return fmt.Errorf("%w: binlog file %s was purged during the query", errConnectionLost, file)
}

var (
	ownedSource = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	ownerThread = regexp.MustCompile(`#\d+`)
)

// parseOwned parses gtid_owned, which has "#thread_id" after each transaction number and no
// separator before the next server UUID. It returns an empty set if parsing fails, which can
// only make [VerifyOffset] stricter.
func parseOwned(text string) *gtid.MySQLSet {
	set, err := gtid.ParseMySQLSet(ownerThread.ReplaceAllString(ownedSource.ReplaceAllString(text, ",$0"), ""))
	if err != nil {
		return &gtid.MySQLSet{}
	}
	return set
}

// listedFile is a row of SHOW BINARY LOGS.
type listedFile struct {
	name      string
	size      uint64
	encrypted bool
}

// endsAt reports whether the given offset is the end of the binlog file. The size of an
// encrypted file includes an encryption header, which event offsets do not count.
func (f listedFile) endsAt(offset uint64) bool {
	const encryptionHeader = 512
	return offset == f.size || (f.encrypted && offset+encryptionHeader == f.size)
}

func listBinlogFiles(ctx context.Context, query queryFunc) ([]listedFile, error) {
	rows, err := query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return nil, err
	}
	files := make([]listedFile, len(rows))
	for i, row := range rows {
		if len(row) < 2 {
			return nil, errors.New("cannot parse the result of SHOW BINARY LOGS; bypass any SQL proxy, or report a bug")
		}
		files[i] = listedFile{name: row[0].String, encrypted: len(row) > 2 && row[2].String == "Yes"}
		if files[i].size, err = strconv.ParseUint(row[1].String, 10, 64); err != nil {
			return nil, fmt.Errorf("parse the result of SHOW BINARY LOGS: %w", err)
		}
	}
	return files, nil
}

// isDeleted reports whether f was deleted without PURGE BINARY LOGS. MySQL also lists other files that
// it cannot open with size 0.
func (f listedFile) isDeleted() bool { return f.size == 0 }
