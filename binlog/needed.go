package binlog

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"sort"
	"time"

	"cdcd/event"
	"cdcd/internal/position"
)

// NeededFile is the oldest binlog file that a reader needs to resume at a position.
type NeededFile struct {
	// Name is the file name, or "" if the server no longer has the file.
	Name string
	// Next is the name of the following binlog file, or "" if the server is still writing this
	// one.
	Next string
	// Bytes is the total size of this file and all later ones.
	Bytes uint64

	offset uint64 // byte offset to resume at in this file, or 0
}

// OldestNeeded returns the oldest binlog file that a server must keep so that reading can
// resume at p. The server is identified by its server_uuid (MySQL) or server_id (MariaDB).
//
// With GTIDs, a file is needed until all of its transactions have been read. Without GTIDs,
// p.File is needed even if it was read to its end.
func OldestNeeded(ctx context.Context, query func(context.Context, string) ([][]sql.NullString, error), server string, p event.Position) (NeededFile, error) {
	files, err := listBinlogFiles(ctx, query)
	if err != nil {
		return NeededFile{}, err
	}
	start, err := position.Needed(p)
	if err != nil {
		return NeededFile{}, err
	}
	if p.Server != server {
		start.File, start.Offset = "", 0
	}
	i := slices.IndexFunc(files, func(f listedFile) bool { return f.name == start.File && f.size >= start.Offset })
	if start.GTIDs != nil {
		read, err := countFiles(ctx, query, p.Flavor, files[i+1:], func(file event.Position) (bool, error) { return followsStart(ctx, query, start, file) })
		if err != nil {
			return NeededFile{}, err
		}
		i += read
	}
	if i < 0 {
		return NeededFile{}, nil
	}
	needed := NeededFile{Name: files[i].name}
	if needed.Name == start.File {
		needed.offset = start.Offset
	}
	if i+1 < len(files) {
		needed.Next = files[i+1].name
	}
	for _, f := range files[i:] {
		needed.Bytes += f.size
	}
	return needed, nil
}

// followsStart reports whether p has read all transactions before the start of a file.
func followsStart(ctx context.Context, query queryFunc, p, file event.Position) (bool, error) {
	read, err1 := position.Parse(p)
	start, err2 := position.Parse(file)
	err := cmp.Or(err1, err2)
	if err == nil && !read.Covers(start) && read.Unreached(start.Before).Empty() {
		start.State, err = stateBefore(ctx, query, p.Flavor, file.File)
	}
	return read.UnreadBefore(start, read.Before).Empty(), err
}

// countFiles returns the number of leading files whose start matches. No later file may match.
func countFiles(ctx context.Context, query queryFunc, flavor event.Flavor, files []listedFile, match func(start event.Position) (bool, error)) (int, error) {
	var failed error
	differs := func(i int) bool {
		before, err := gtidsBefore(ctx, query, flavor, files[i].name)
		matches := false
		if err == nil {
			matches, err = match(event.Position{Flavor: flavor, File: files[i].name, GTIDs: before})
		}
		failed = cmp.Or(failed, err)
		return !matches
	}
	count := len(files)
	if count > 0 && differs(count-1) { // usually, all files match
		count = sort.Search(count-1, differs)
	}
	return count, failed
}

// gtidsBefore returns the transactions that were logged before a file.
func gtidsBefore(ctx context.Context, query queryFunc, flavor event.Flavor, file string) (event.GTIDSet, error) {
	set, err := queryGTIDsBefore(ctx, query, flavor, file)
	if err != nil {
		if result, listErr := compareFileSize(ctx, query, file, 0); listErr == nil && result == offsetFileGone {
			return nil, concurrentPurgeError(file)
		}
	}
	return set, err
}

func queryGTIDsBefore(ctx context.Context, query queryFunc, flavor event.Flavor, file string) (event.GTIDSet, error) {
	if flavor == event.MariaDB {
		rows, err := query(ctx, PlaceQuery(event.Position{File: file, Offset: uint64(len(magic))}))
		if err != nil {
			return nil, err
		}
		if len(rows) == 1 && len(rows[0]) == 1 && rows[0][0].Valid {
			return event.GTIDText(rows[0][0].String), nil
		}
	} else if set, err := previousGTIDs(ctx, query, file); err != nil || set != nil {
		return set, err
	}
	return nil, fmt.Errorf("cannot read the GTIDs before binlog file %s", file)
}

// LastWrite estimates the file's modification time. The server uses that time to expire binlog
// files, but does not expose it through SQL. The estimate may be too early. f.Next must not be
// empty.
//
// If the file ended with a normal rotation, the result is the next file's creation time, and
// rotated is true. If the file ended with a server restart, the result is the time of its first
// unread event. Without such an event, it is the file's own creation time.
//
// LastWrite does not interrupt other dumps, and ignores cfg.ServerID.
func (f NeededFile) LastWrite(ctx context.Context, cfg Config) (at time.Time, rotated bool, err error) {
	next, err := readFileTimes(ctx, cfg, f.Next, 0)
	if err != nil || !next.atStartup {
		return time.Unix(int64(next.created), 0), true, err
	}
	own, err := readFileTimes(ctx, cfg, f.Name, f.offset)
	return time.Unix(int64(min(max(own.created, own.firstEvent), next.created)), 0), false, err
}

// fileTimes are timestamps of a binlog file, in seconds since 1970.
type fileTimes struct {
	created    uint32
	atStartup  bool   // the file was created at server startup
	firstEvent uint32 // time of the event at the requested offset; 0 if there is none
}

// readFileTimes reads the creation time of a binlog file from its format description event. If
// offset is not 0, it also reads the time of the event at that offset.
func readFileTimes(ctx context.Context, cfg Config, file string, offset uint64) (times fileTimes, err error) {
	if offset >= 1<<32 {
		offset = 0
	}
	cfg = cfg.withDefaults()
	// A dump disconnects any replica with the same server id. Use id 0 to avoid that, as
	// mysqlbinlog does.
	cfg.ServerID = 0
	s, err := openDump(ctx, cfg, resumePlan{request: event.Position{File: file, Offset: offset}})
	if err != nil {
		return times, fmt.Errorf("read the start of binlog file %s: %w", file, err)
	}
	defer func() { _ = s.Close() }()
	var events [][]byte
	for described := false; ; events = events[1:] {
		if len(events) == 0 {
			events, err = s.Next(ctx)
		}
		var h header
		if err == nil {
			err = h.parse(events[0])
		}
		switch {
		case err != nil:
			return times, fmt.Errorf("read the start of binlog file %s: %w", file, err)
		case h.Type == typeFormatDescription:
			format, err := parseFormat(events[0][headerSize:])
			if err != nil {
				return times, fmt.Errorf("read the start of binlog file %s: %w", file, err)
			}
			times.created, times.atStartup, described = h.Timestamp, format.created != 0, true
			if offset == 0 {
				return times, nil
			}
		case described && h.Type != typeMariaStartEncryption:
			// At the end of the file, the server sends an artificial rotate event with
			// timestamp 0.
			times.firstEvent = h.Timestamp
			return times, nil
		}
	}
}
