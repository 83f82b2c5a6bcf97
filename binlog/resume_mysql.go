package binlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

// MySQL keeps its server_uuid when its binlog is reset, and uses the same file names and
// offsets again. A file and offset are therefore verified before a dump starts there. A dump by
// GTIDs would need no verification, but makes the server scan the file from its start, which
// takes seconds. Verification is faster: it usually lists only a few events after the offset
// with SHOW BINLOG EVENTS.

// queryFunc runs one statement and returns its rows.
type queryFunc = func(ctx context.Context, statement string) ([][]sql.NullString, error)

// VerifyOffset reports whether it is safe to resume on a server at the file and offset of
// p, meaning that the dump would send exactly the transactions after p. If it returns false,
// the caller must resume by GTIDs. The error is an [ErrPurged] if the binlog was reset and no
// dump can resume at p.
//
// A MariaDB position needs a file, and is accepted if it has no GTIDs to compare. If a MySQL
// position has no file, VerifyOffset reports whether the server has all of its GTIDs. If it has no
// GTIDs, VerifyOffset can only verify that an event starts at the offset.
func VerifyOffset(ctx context.Context, query func(context.Context, string) ([][]sql.NullString, error), p event.Position) (bool, error) {
	if p.Flavor == event.MariaDB {
		return verifyMariaDBOffset(ctx, query, p)
	}
	read, err := position.Parse(p)
	var server position.Facts
	if err == nil && p.GTIDs != nil {
		server, err = Inspect(ctx, query, p.Flavor, position.Retained)
	}
	switch missing := server.Lacks(read.Before); {
	case err != nil:
		return false, err
	case !server.Own(missing).Empty():
		return false, binlogResetError(p)
	case server.HasGTIDs && (p.File == "" || !missing.Empty()):
		return missing.Empty(), nil
	case p.File == "":
		// The position has only GTIDs, but gtid_mode is not ON. Let the dump request fail, so
		// that the server's error explains the problem.
		return true, nil
	}
	v := &offsetVerifier{query: query, at: p, uuid: server.ID, read: read.Before.MySQL(), executed: server.Logged.MySQL(), purged: server.Oldest.Before.MySQL()}
	result, err := v.verify(ctx)
	if mysqlpacket.IsRejection(err) {
		result, err = offsetUnknown, nil
	}
	switch {
	case err != nil:
		return false, err
	case !server.HasGTIDs && result == offsetInvalid:
		return false, binlogResetError(p)
	case !server.HasGTIDs, result == offsetValid:
		return true, nil
	case result == offsetUnknown:
		return false, nil
	}
	return false, checkReuse(ctx, query, p.Flavor, p, p.File)
}

// checkReuse is called if the server does not have the file from which p was read. It returns an
// [ErrReplaced] if new transactions may have GTIDs of p, because a dump by GTIDs would skip them.
// Galera nodes are exempt, because they log each other's transactions, often under one server_id;
// see [IsSameNode].
func checkReuse(ctx context.Context, query queryFunc, flavor event.Flavor, p event.Position, file string) error {
	read, err := position.ParseSet(flavor, p.GTIDs.String())
	if err != nil {
		return err
	}
	server, err := Inspect(ctx, query, flavor, position.Retained) // the file may have just been purged
	if err == nil && !server.Galera && server.Reuses(read, file) {
		return binlogResetError(p)
	}
	return err
}

// ErrReplaced accompanies an [ErrPurged] if the server reuses the position's GTIDs or offset for
// other transactions.
var ErrReplaced = problem.Kind{Code: "position.restored", Loss: problem.Replaced}.
	New("its binlog was reset or replaced")

// binlogResetError returns the error for a binlog that was reset, so that reading cannot resume
// at p.
func binlogResetError(p event.Position) error {
	return problem.Kind{Advice: problem.StartOver("")}.Errorf("%w: %w after position %s", ErrPurged, ErrReplaced, p)
}

// offsetResult is the outcome of verifying a file and offset.
type offsetResult uint8

const (
	offsetUnknown offsetResult = iota
	offsetValid
	offsetInvalid
	offsetFileGone
)

// offsetVerifier compares a position with a server's binlog.
type offsetVerifier struct {
	query queryFunc
	at    event.Position
	uuid  string // server_uuid

	read, executed, purged *gtid.MySQLSet // the GTIDs of the position, and of the server
}

func (v *offsetVerifier) verify(ctx context.Context) (offsetResult, error) {
	files, err := listBinlogFiles(ctx, v.query)
	if err != nil {
		return offsetUnknown, err
	}
	i := slices.IndexFunc(files, func(f listedFile) bool { return f.name == v.at.File })
	if i < 0 {
		return offsetFileGone, nil
	}
	offset := max(v.at.Offset, uint64(len(magic)))
	if offset > files[i].size {
		return offsetInvalid, nil
	}
	first, err := listEvents(ctx, v.query, v.at.File, offset, 1)
	serverErr, _ := errors.AsType[*mysql.MyError](err)
	switch {
	case serverErr != nil && serverErr.Code == mysql.ER_ERROR_WHEN_EXECUTING_COMMAND:
		if result, err := compareFileSize(ctx, v.query, v.at.File, offset); result == offsetFileGone { // it was just purged
			return result, err
		}
		return offsetInvalid, nil
	case err != nil:
		return offsetUnknown, err
	case len(first) == 0 && !files[i].endsAt(offset):
		return offsetInvalid, nil
	case v.at.GTIDs == nil:
		return offsetValid, nil
	case len(first) > 0 && first[0].insideTransaction():
		return offsetInvalid, nil
	}
	return v.compareGTIDs(ctx, files[i:], offset)
}

// compareGTIDs verifies that the given offset in files[0] agrees with the position's GTIDs:
// transactions that were already read must lie before the offset, and unread ones after it.
func (v *offsetVerifier) compareGTIDs(ctx context.Context, files []listedFile, offset uint64) (offsetResult, error) {
	logged := v.executed // GTIDs logged up to the end of files[0]
	if len(files) > 1 {
		var err error
		if logged, err = previousGTIDs(ctx, v.query, files[1].name); err != nil || logged == nil {
			return offsetUnknown, err
		}
	}
	result, err := v.findUnread(ctx, offset, files[0].size-offset, logged.Without(v.read).Without(v.purged))
	switch {
	case result != offsetValid:
		return result, err
	case len(files) > 1 && !logged.Includes(v.read.Without(v.purged)):
		return offsetUnknown, nil // some already-read transactions are in a later file
	case v.read.Includes(v.purged), !v.purged.Includes(v.read):
		return offsetValid, nil
	}
	// gtid_purged is a strict superset of the GTIDs that the connector has read. There are two
	// possible causes:
	//   - The server was restored from a backup. The offset cannot be trusted.
	//   - GTIDs were merely added to gtid_purged. The offset is still valid.
	//
	// In the second case, the file's Previous_gtids set is not empty and contains only GTIDs
	// that the connector has read.
	previous, err := previousGTIDs(ctx, v.query, v.at.File)
	if err != nil || previous == nil || previous.Empty() || !v.read.Includes(previous) {
		return offsetUnknown, err
	}
	return offsetValid, nil
}

// Limits on how much of the binlog is listed to verify an offset. SHOW BINLOG EVENTS is slow
// and returns whole statements, so beyond these limits it is faster to give up and request the
// dump by GTIDs.
const (
	windowEvents    = 256 // assumed limit on how far a replica reorders commits
	maxListedEvents = 4 * windowEvents
	maxListedBytes  = 8 << 20
	smallPage       = 16 // events per query if the rest of the file exceeds maxListedBytes
)

// findUnread verifies that all unread transactions in the binlog file lie after the offset. It
// lists the events from the offset on and looks for the unread GTIDs. It may stop early if, for
// every server UUID, the GTIDs still missing are higher than those found. "remaining" is the
// number of bytes from the offset to the end of the file.
func (v *offsetVerifier) findUnread(ctx context.Context, offset, remaining uint64, unread *gtid.MySQLSet) (offsetResult, error) {
	page, start, seen := windowEvents, offset, &gtid.MySQLSet{}
	if remaining > maxListedBytes {
		page = smallPage
	}
	for listed := page; ; listed += page {
		events, err := listEvents(ctx, v.query, v.at.File, offset, page)
		if err != nil {
			return offsetUnknown, err
		}
		if result, err := v.collectUnread(events, seen); result != offsetValid {
			return result, err
		}
		if len(events) > 0 {
			offset = events[len(events)-1].end
		}
		exhausted := listed >= maxListedEvents || offset-start > maxListedBytes
		switch rest := unread.Without(seen); {
		case rest.Empty():
			return offsetValid, nil
		case len(events) < page:
			return offsetInvalid, nil
		case (exhausted || listed >= windowEvents) && rest.Continues(seen):
			return offsetValid, nil
		case exhausted && v.skipsOwn(rest, seen):
			return offsetInvalid, nil
		case exhausted:
			return offsetUnknown, nil
		}
	}
}

// collectUnread checks that the connector has not read any of the transactions in a SHOW BINLOG
// EVENTS result, and returns offsetValid if so. It adds their GTIDs to the given set.
func (v *offsetVerifier) collectUnread(events []listedEvent, seen *gtid.MySQLSet) (offsetResult, error) {
	for _, e := range events {
		_, id, ok := strings.Cut(e.info, "'")
		if !ok || !strings.HasPrefix(e.kind, "Gtid") {
			continue
		}
		one, err := gtid.ParseMySQLSet(strings.TrimSuffix(id, "'"))
		switch {
		case err != nil:
			return offsetUnknown, err
		case v.read.Includes(one) && seen.Empty() && one.HasSource(v.uuid):
			return offsetInvalid, nil
		case v.read.Includes(one):
			// An already-read transaction follows the offset. This is inconclusive, because the
			// position may come from a server with a different commit order.
			return offsetUnknown, nil
		}
		seen.Merge(one)
	}
	return offsetValid, nil
}

// skipsOwn reports whether resuming at the offset would skip a transaction that originated on
// this server. Both arguments hold unread GTIDs: "seen" were found after the offset, and "rest"
// were not. A server logs its own GTIDs in order. For example, if the listing found number 8
// but not number 7, then 7 lies before the offset.
func (v *offsetVerifier) skipsOwn(rest, seen *gtid.MySQLSet) bool {
	return rest.StartsBefore(seen, v.uuid)
}

// previousGTIDs returns the GTIDs that were logged before a binlog file, or nil if the file has
// no Previous_gtids event.
func previousGTIDs(ctx context.Context, query queryFunc, file string) (*gtid.MySQLSet, error) {
	events, err := listEvents(ctx, query, file, uint64(len(magic)), 2)
	if err != nil || len(events) < 2 || events[1].kind != "Previous_gtids" {
		return nil, err
	}
	return gtid.ParseMySQLSet(events[1].info)
}

// listedEvent is a row of SHOW BINLOG EVENTS. The info field may contain row values, so it must
// not be logged.
type listedEvent struct {
	kind, info string
	end        uint64
}

func (e listedEvent) insideTransaction() bool {
	return !strings.HasPrefix(e.kind, "Gtid") &&
		!slices.Contains([]string{"Anonymous_Gtid", "Format_desc", "Previous_gtids", "Rotate", "Stop", "Incident"}, e.kind)
}

func listEvents(ctx context.Context, query queryFunc, file string, offset uint64, limit int) ([]listedEvent, error) {
	rows, err := query(ctx, fmt.Sprintf("SHOW BINLOG EVENTS IN %s FROM %d LIMIT %d", quoteFile(file), offset, limit))
	if err != nil {
		return nil, err
	}
	events := make([]listedEvent, len(rows))
	for i, row := range rows {
		if len(row) < 6 {
			return nil, errors.New("cannot parse the result of SHOW BINLOG EVENTS; bypass any SQL proxy, or report a bug")
		}
		end, err := strconv.ParseUint(row[4].String, 10, 64)
		if err != nil {
			return nil, fmt.Errorf("parse the result of SHOW BINLOG EVENTS: %w", err)
		}
		if end != 0 {
			offset = extendOffset(offset, uint32(end))
		}
		events[i] = listedEvent{kind: row[2].String, info: row[5].String, end: offset}
	}
	return events, nil
}
