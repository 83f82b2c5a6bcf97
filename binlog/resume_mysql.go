package binlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// MySQL keeps its server_uuid when its binlog is reset, and uses the same file names and
// offsets again. A file and offset are therefore verified before a dump starts there. A dump
// by GTIDs needs no verification, but the server scans the file from its start, which takes
// seconds. Verification reads only events after the offset, usually one page of them.

// queryFunc runs one statement and returns its rows.
type queryFunc = func(ctx context.Context, statement string) ([][]sql.NullString, error)

// VerifyOffset reports whether a dump of a MySQL server from the file and offset of p sends
// exactly the transactions after p. If it returns false, only a dump by GTIDs does. The error
// is an [ErrPurged] if the binlog was reset and no dump can resume at p.
//
// For a position without a file it reports whether the server has all GTIDs of p. For one
// without GTIDs it can only verify that an event starts at the offset.
func VerifyOffset(ctx context.Context, query func(context.Context, string) ([][]sql.NullString, error), p event.Position) (bool, error) {
	none := &gtid.MySQLSet{}
	v := &offsetVerifier{query: query, at: p, read: none, executed: none, committing: none, purged: none}
	if p.GTIDs != nil {
		if err := v.loadGTIDs(ctx); err != nil {
			return false, err
		}
	}
	switch missing := v.read.Without(v.executed).Without(v.committing); {
	case v.hasOwn(missing):
		return false, binlogResetError(p)
	case v.byGTID && (p.File == "" || !missing.Empty()):
		return missing.Empty(), nil
	case p.File == "":
		return true, nil // The server refuses the dump, and gives the reason.
	}
	result, err := v.verify(ctx)
	if _, refused := errors.AsType[*mysql.MyError](err); refused {
		result, err = offsetUnknown, nil
	}
	if result == offsetFileGone && v.byGTID {
		err = v.loadGTIDs(ctx) // The file may have been purged since gtid_purged was read.
	}
	switch {
	case err != nil:
		return false, err
	case result == offsetValid, !v.byGTID && result != offsetInvalid:
		return true, nil
	case !v.byGTID, result != offsetUnknown && v.hasOwn(v.read.Without(v.purged)):
		// After a reset the server gives its own GTIDs to new transactions, unless they are
		// in gtid_purged. A dump by GTIDs would skip those transactions.
		return false, binlogResetError(p)
	}
	return false, nil
}

// binlogResetError reports a reset after which no dump can resume at p.
func binlogResetError(p event.Position) error {
	return fmt.Errorf("%w: its binlog was reset or replaced, and new transactions cannot be distinguished from those before %s. %s",
		ErrPurged, p, resumePlan{}.purgeAdvice())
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

	byGTID bool   // the position has GTIDs and gtid_mode is ON
	uuid   string // server_uuid

	read       *gtid.MySQLSet // the position's GTIDs
	executed   *gtid.MySQLSet
	committing *gtid.MySQLSet // gtid_owned: a transaction is sent before it is in gtid_executed
	purged     *gtid.MySQLSet
}

var (
	ownedSource = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
	ownerThread = regexp.MustCompile(`#\d+`)
)

// parseOwned parses gtid_owned, which has a thread id after each number and no separator
// between sources. A value that cannot be parsed counts as empty, which makes the check stricter.
func parseOwned(text string) *gtid.MySQLSet {
	set, err := gtid.ParseMySQLSet(ownerThread.ReplaceAllString(ownedSource.ReplaceAllString(text, ",$0"), ""))
	if err != nil {
		return &gtid.MySQLSet{}
	}
	return set
}

func (v *offsetVerifier) loadGTIDs(ctx context.Context) (err error) {
	if v.read, err = gtid.ParseMySQLSet(v.at.GTIDs.String()); err != nil {
		return err
	}
	// A GTID moves from gtid_owned to gtid_executed, so they are read in that order.
	rows, err := v.query(ctx, "SELECT @@GLOBAL.gtid_owned, @@GLOBAL.gtid_executed, @@GLOBAL.gtid_purged, @@GLOBAL.gtid_mode, @@GLOBAL.server_uuid")
	if err != nil {
		return err
	}
	if len(rows) != 1 || len(rows[0]) != 5 {
		return errors.New("cannot parse the server's GTID variables")
	}
	row := rows[0]
	v.committing, v.byGTID, v.uuid = parseOwned(row[0].String), row[3].String == "ON", row[4].String
	if v.executed, err = gtid.ParseMySQLSet(row[1].String); err != nil {
		return err
	}
	v.purged, err = gtid.ParseMySQLSet(row[2].String)
	return err
}

// hasOwn reports whether a set contains a GTID that the server itself assigned.
func (v *offsetVerifier) hasOwn(s *gtid.MySQLSet) bool {
	return s.HasSource(v.uuid)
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

// compareGTIDs verifies that the read transactions lie before an offset of the first file, and
// the unread ones after it.
func (v *offsetVerifier) compareGTIDs(ctx context.Context, files []listedFile, offset uint64) (offsetResult, error) {
	logged := v.executed // up to the end of the first file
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
		return offsetUnknown, nil // A later file has transactions that were read.
	case v.read.Includes(v.purged), !v.purged.Includes(v.read):
		return offsetValid, nil
	}
	// gtid_purged contains unread transactions, and no file contains one that was read. The
	// server was reloaded, unless this binlog once logged the transactions that were read; in
	// that case gtid_purged was only extended.
	previous, err := previousGTIDs(ctx, v.query, v.at.File)
	if err != nil || previous == nil || previous.Empty() || !v.read.Includes(previous) {
		return offsetUnknown, err
	}
	return offsetValid, nil
}

// SHOW BINLOG EVENTS is slow and returns whole statements, so verification reads little of a
// backlog. If that is inconclusive, a dump by GTIDs is faster than reading on.
const (
	windowEvents    = 256 // a replica commits out of order only within this many events
	maxListedEvents = 4 * windowEvents
	maxListedBytes  = 8 << 20
	smallPage       = 16 // events per query if the rest of the file exceeds maxListedBytes
)

// findUnread verifies that all unread transactions in the position's file lie after offset.
// remaining is the number of bytes after offset. It stops once it has seen the earliest unread
// transactions of every source without a gap.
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

// collectUnread adds the GTIDs of events to seen. The result is offsetValid if none was read before.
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
		case v.read.Includes(one) && seen.Empty() && v.hasOwn(one):
			return offsetInvalid, nil
		case v.read.Includes(one):
			return offsetUnknown, nil // The position may come from a server with a different commit order.
		}
		seen.Merge(one)
	}
	return offsetValid, nil
}

// skipsOwn reports whether rest has a GTID of the server itself below one that was seen. The
// server logs its own GTIDs in order, so that transaction lies before the offset.
func (v *offsetVerifier) skipsOwn(rest, seen *gtid.MySQLSet) bool {
	return rest.StartsBefore(seen, v.uuid)
}

// previousGTIDs returns the GTIDs that were logged before a file, or nil if it does not list them.
func previousGTIDs(ctx context.Context, query queryFunc, file string) (*gtid.MySQLSet, error) {
	events, err := listEvents(ctx, query, file, uint64(len(magic)), 2)
	if err != nil || len(events) < 2 || events[1].kind != "Previous_gtids" {
		return nil, err
	}
	return gtid.ParseMySQLSet(events[1].info)
}

// listedEvent is a row of SHOW BINLOG EVENTS. Its info may contain row values.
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
			return nil, errors.New("cannot parse the result of SHOW BINLOG EVENTS")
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

// listedFile is a row of SHOW BINARY LOGS.
type listedFile struct {
	name      string
	size      uint64
	encrypted bool
}

// endsAt reports whether the last event ends at an offset. Offsets do not count the header of
// an encrypted file.
func (f listedFile) endsAt(offset uint64) bool {
	const encryptionHeader = 512
	return offset == f.size || f.encrypted && offset+encryptionHeader == f.size
}

func listBinlogFiles(ctx context.Context, query queryFunc) ([]listedFile, error) {
	rows, err := query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return nil, err
	}
	files := make([]listedFile, len(rows))
	for i, row := range rows {
		if len(row) < 2 {
			return nil, errors.New("cannot parse the result of SHOW BINARY LOGS")
		}
		files[i] = listedFile{name: row[0].String, encrypted: len(row) > 2 && row[2].String == "Yes"}
		if files[i].size, err = strconv.ParseUint(row[1].String, 10, 64); err != nil {
			return nil, fmt.Errorf("parse the result of SHOW BINARY LOGS: %w", err)
		}
	}
	return files, nil
}
