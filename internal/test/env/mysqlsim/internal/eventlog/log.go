package eventlog

import (
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Config describes the server that writes a log.
type Config struct {
	catalog.Dialect
	ServerID            uint32
	GTIDs, FullMetadata bool
	LogsCascades        bool // MySQL without native foreign keys
}

// File is a binlog file.
type File struct {
	Name     string
	Events   []*Event
	number   int
	previous State
	groups   int
	readers  int
}

// Size returns the file's length in bytes.
func (f *File) Size() int {
	if len(f.Events) == 0 {
		return FirstOffset
	}
	return f.Events[len(f.Events)-1].End
}

// Find returns the index of the event at an offset. The end of the file is a valid offset.
func (f *File) Find(offset int) (int, bool) {
	i, found := slices.BinarySearchFunc(f.Events, max(offset, FirstOffset), func(e *Event, offset int) int { return e.Start() - offset })
	return i, found || offset == f.Size()
}

// GTIDBefore returns the last GTID that precedes the event with an index.
func (f *File) GTIDBefore(index int) GTID {
	for _, e := range slices.Backward(f.Events[:index]) {
		if e.Group != nil {
			return e.Group.GTID
		}
	}
	return f.previous.List.Last()
}

func (f *File) add(e *Event) {
	e.End = f.Size() + e.size()
	f.Events = append(f.Events, e)
}

// Position is an offset in a file.
type Position struct {
	File   string
	Offset int
}

// Log is a server's binlog.
type Log struct {
	Files    []*File
	config   Config
	logged   State
	restored Set // from SET gtid_purged, which no Previous_gtids event contains
	lastXID  int
}

// New returns a log with one file, in which the given transactions are purged.
func New(c Config, purged State, now time.Time) *Log {
	l := &Log{config: c, logged: State{List: purged.List}, restored: purged.Set}
	l.addFile(1, now, now.Unix())
	return l
}

// Clone returns an independent copy without readers.
func (l *Log) Clone() *Log {
	clone := *l
	clone.Files = nil
	for _, f := range l.Files {
		file := *f
		file.Events, file.readers = slices.Clip(f.Events), 0
		clone.Files = append(clone.Files, &file)
	}
	return &clone
}

// Restart starts a new file, as a server does after a clean shutdown.
func (l *Log) Restart(c Config, now time.Time) {
	l.addControl(&Event{Name: "Stop", kind: replication.STOP_EVENT}, now)
	l.config = c
	l.addFile(l.active().number+1, now, now.Unix())
}

// Rotate closes the active file and starts the next.
func (l *Log) Rotate(now time.Time) {
	number := l.active().number + 1
	l.addControl(rotateEvent(fileName(number), FirstOffset), now)
	l.addFile(number, now, 0)
}

func fileName(number int) string { return fmt.Sprintf("binlog.%06d", number) }

func (l *Log) addFile(number int, now time.Time, created int64) {
	l.Files = append(l.Files, &File{Name: fileName(number), number: number, previous: l.logged})
	l.addControl(formatEvent(l.config.Dialect, created), now)
	if !l.config.MariaDB {
		l.addControl(&Event{
			Name: "Previous_gtids", Info: l.logged.Set.String(),
			kind: replication.PREVIOUS_GTIDS_EVENT, flags: replication.LOG_EVENT_IGNORABLE_F, body: l.logged.Set.encode(),
		}, now)
		return
	}
	l.addControl(listEvent(l.logged.List), now)
	if created == 0 {
		l.addControl(checkpointEvent(fileName(number-1)), now)
	}
	l.addControl(checkpointEvent(fileName(number)), now)
}

func (l *Log) addControl(e *Event, now time.Time) {
	e.Server, e.timestamp = l.config.ServerID, now.Unix()
	l.active().add(e)
}

func (l *Log) active() *File { return l.Files[len(l.Files)-1] }

// File returns the named file, the first file for an empty name, or nil.
func (l *Log) File(name string) *File {
	for _, f := range l.Files {
		if f.Name == name || name == "" {
			return f
		}
	}
	return nil
}

// Purge removes the files before the named one. It stops at a file that a dump is reading.
func (l *Log) Purge(name string) {
	target := l.File(name)
	if target == nil {
		sqlerr.Raise(mysql.ER_UNKNOWN_TARGET_BINLOG)
	}
	for l.Files[0] != target && l.Files[0].readers == 0 {
		l.Files = l.Files[1:]
	}
}

// End returns the position of the next event.
func (l *Log) End() Position { return Position{l.active().Name, l.active().Size()} }

// State returns all transactions, including those that are purged or not yet visible.
func (l *Log) State() State {
	if len(l.restored) == 0 {
		return l.logged
	}
	return State{l.logged.Set.Union(l.restored), l.logged.List}
}

// Purged returns MySQL's gtid_purged.
func (l *Log) Purged() Set { return l.restored.Union(l.Files[0].previous.Set) }

// unassigned returns the server's own GTIDs that it has not used.
func (l *Log) unassigned() Set {
	return Set{{ServerUUID(l.config.ServerID), 1, math.MaxInt64}}.Subtract(l.State().Set)
}

// NextGTID returns the GTID of the server's next own transaction.
func (l *Log) NextGTID() GTID {
	g := GTID{Server: l.config.ServerID}
	if l.config.MariaDB {
		for _, last := range l.logged.List {
			g.Sequence = max(g.Sequence, last.Sequence)
		}
		g.Sequence++
	} else if l.config.GTIDs {
		g.Sequence = l.unassigned()[0].start
	}
	return g
}
