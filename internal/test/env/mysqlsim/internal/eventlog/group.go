package eventlog

import (
	"slices"
	"strconv"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"
	"github.com/google/uuid"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// GroupKind selects the events that enclose a group's statements.
type GroupKind int

// The kinds of groups.
const (
	Transaction GroupKind = iota
	DDL
	XAPrepare
	XAOnePhase
	XACommit
	XARollback
)

// Origin holds the properties of a group that replication preserves.
type Origin struct {
	GTID      GTID
	Thread    uint32
	Started   time.Time // the start of the committing statement
	Committed time.Time
}

// Group is a logged transaction. It is immutable after [Log.Append].
type Group struct {
	Origin
	Kind       GroupKind
	XID        syntax.XID
	Statements []Statement
	Unchanged  bool // nothing was written, so InnoDB does not take part in the commit
}

// Statement is a logged statement. It is in statement format if Changes is nil.
type Statement struct {
	Text, Database   string
	Started          time.Time
	SuppressUse      bool // the statement does not depend on Database
	SkipsForeignKeys bool // foreign_key_checks=0

	Tables      []Table // the statement's own table is first
	Changes     []Change
	OpensParent bool // the statement uses a table that a foreign key refers to
}

// Table returns the entry of Tables with the given name.
func (s Statement) Table(name catalog.Name) Table {
	return s.Tables[slices.IndexFunc(s.Tables, func(t Table) bool { return t.Name == name })]
}

// Table describes a table map and the row images that refer to it.
type Table struct {
	Name       catalog.Name
	ID         int
	Definition *catalog.Table

	BeforeColumns, AfterColumns Columns
}

// Columns lists the positions of the columns in a row image. nil stands for all columns.
type Columns []int

func (c Columns) contains(i int) bool { return c == nil || slices.Contains(c, i) }

// Change is a row change. Before is nil for an insert, and After for a delete.
type Change struct {
	Table         catalog.Name
	Before, After catalog.Row
}

// Append writes a group to the active file.
func (l *Log) Append(g *Group, now time.Time) {
	file := l.active()
	file.groups++
	l.lastXID++
	e := encoder{Config: l.config, group: g, xid: l.lastXID}
	e.addBody()
	if l.config.MariaDB {
		e.addMariaDBGTID()
	} else {
		e.addMySQLGTID(file.groups, now)
	}
	last := len(e.events) - 1
	file.add(e.events[last]) // the GTID event is encoded last, because it contains the group's length
	for _, next := range e.events[:last] {
		file.add(next)
	}
	l.logged = l.logged.With(g.GTID)
}

// encoder builds the events of one group.
type encoder struct {
	Config
	group  *Group
	xid    int
	events []*Event
}

func (e *encoder) add(started time.Time, next *Event) {
	next.Server, next.Group, next.timestamp = e.group.GTID.Server, e.group, started.Unix()
	e.events = append(e.events, next)
}

func (e *encoder) addBody() {
	g := e.group
	switch g.Kind {
	case DDL:
		e.addQuery(g.Statements[0])
	case Transaction:
		e.addStatements("BEGIN")
		if g.Unchanged {
			e.addQuery(Statement{Text: "COMMIT", Started: g.Started, SuppressUse: true})
			return
		}
		e.add(g.Started, &Event{Name: "Xid", Info: "COMMIT /* xid=" + strconv.Itoa(e.xid) + " */", kind: replication.XID_EVENT, body: appendInt(nil, e.xid, 8)})
	case XAPrepare, XAOnePhase:
		e.addStatements("XA START " + g.XID.String())
		e.addXAQuery("END")
		info, onePhase := "XA PREPARE "+g.XID.String(), byte(0)
		if g.Kind == XAOnePhase {
			info, onePhase = "XA COMMIT "+g.XID.String()+" ONE PHASE", 1
		}
		e.add(g.Started, &Event{Name: "XA_prepare", Info: info, kind: replication.XA_PREPARE_LOG_EVENT, body: appendXID([]byte{onePhase}, g.XID, 4)})
	case XACommit:
		e.addXAQuery("COMMIT")
	case XARollback:
		e.addXAQuery("ROLLBACK")
	}
}

func appendXID(b []byte, x syntax.XID, lengthSize int) []byte {
	b = appendInt(appendInt(appendInt(b, x.Format, 4), len(x.Global), lengthSize), len(x.Branch), lengthSize)
	return append(b, x.Global+x.Branch...)
}

func (e *encoder) addXAQuery(verb string) {
	e.addQuery(Statement{Text: "XA " + verb + " " + e.group.XID.String(), Started: e.group.Started, SuppressUse: true})
}

func (e *encoder) addStatements(begin string) {
	if !e.MariaDB {
		first := Statement{Started: e.group.Started}
		if len(e.group.Statements) > 0 {
			first = e.group.Statements[0]
		}
		e.addQuery(Statement{Text: begin, Database: first.Database, Started: first.Started, SuppressUse: true})
	}
	for _, s := range e.group.Statements {
		if s.Changes == nil {
			e.addQuery(s)
		} else {
			e.addRows(s)
		}
	}
}

func (e *encoder) addQuery(s Statement) {
	const flagsCode, sqlModeCode, charsetCode, catalogCode, xidCode, utf8mb4CollationCode = 0, 1, 4, 6, 17, 18
	const noForeignKeyChecks = 1 << 26
	collation, flags := e.Charset("utf8mb4").ID, catalog.Choose(e.Dialect, 0, 1<<24)
	if s.SkipsForeignKeys {
		flags |= noForeignKeyChecks
	}
	status := appendInt(append(make([]byte, 0, 40), flagsCode), flags, 4)
	status = appendInt(append(status, sqlModeCode), catalog.Choose(e.Dialect, 0x45a00020, 0x54200000), 8) // the defaults
	status = appendString(append(status, catalogCode), "std")
	status = appendInt(appendInt(appendInt(append(status, charsetCode), collation, 2), collation, 2), e.Charset("").ID, 2)
	if !e.MariaDB {
		if e.group.Kind == DDL && !e.group.Unchanged { // atomic DDL
			status = appendInt(append(status, xidCode), e.xid, 8)
		}
		status = appendInt(append(status, utf8mb4CollationCode), collation, 2)
	}

	b := appendInt(make([]byte, 0, 64+len(s.Text)), e.group.Thread, 8) // and an execution time of 0
	b = appendInt(append(b, byte(len(s.Database)), 0, 0), len(status), 2)
	query := &Event{Name: "Query", Info: s.Text, kind: replication.QUERY_EVENT, body: append(append(b, status...), s.Database+"\x00"+s.Text...)}
	if s.SuppressUse {
		query.flags = replication.LOG_EVENT_SUPPRESS_USE_F
	} else if s.Database != "" {
		query.Info = "use " + catalog.Quote(s.Database) + "; " + s.Text
	}
	e.add(s.Started, query)
}

func (e *encoder) addMySQLGTID(sequence int, now time.Time) {
	const logicalClock, hasOriginalTimestamp = 2, 1 << 55
	g := e.group
	name, kind, next, source := "Anonymous_Gtid", replication.ANONYMOUS_GTID_EVENT, "ANONYMOUS", uuid.Nil
	if g.GTID.Sequence != 0 {
		name, kind, next, source = "Gtid", replication.GTID_EVENT, g.GTID.Set().String(), ServerUUID(g.GTID.Server)
	}
	var hasStatements byte
	if len(g.Statements) == 0 || slices.ContainsFunc(g.Statements, func(s Statement) bool { return s.Changes == nil }) {
		hasStatements = 1
	}
	b := append(append(make([]byte, 0, 72), hasStatements), source[:]...)
	b = append(appendInt(b, g.GTID.Sequence, 8), logicalClock)
	b = appendInt(appendInt(b, sequence-1, 8), sequence, 8)
	if g.GTID.Server != e.ServerID { // a replica commits later, even if virtual time has not advanced
		b = appendInt(b, max(now.UnixMicro(), g.Committed.UnixMicro()+1)|hasOriginalTimestamp, 7)
	}
	b = appendInt(b, g.Committed.UnixMicro(), 7)
	length := overhead + len(b) + 4
	for _, other := range e.events {
		length += other.size()
	}
	width := 1 // the bytes of the length prefix
	for len(appendPacked(nil, length+width)) > width {
		width++
	}
	b = appendInt(appendPacked(b, length+width), e.VersionNumber(), 4)
	e.add(g.Started, &Event{Name: name, Info: "SET @@SESSION.GTID_NEXT= '" + next + "'", kind: kind, body: b})
}

func (e *encoder) addMariaDBGTID() {
	const standalone, transactional, parallel, ddl, preparedXA, completedXA = 1, 4, 8, 32, 64, 128
	const minLength = 19
	g := e.group
	info := "GTID " + g.GTID.String()
	b := appendInt(appendInt(make([]byte, 0, minLength), g.GTID.Sequence, 8), 0, 4)
	switch g.Kind {
	case Transaction, XAOnePhase:
		b, info = append(b, transactional|parallel), "BEGIN "+info
	case DDL:
		b = append(b, standalone|parallel|ddl)
	case XAPrepare:
		b = appendXID(append(b, transactional|parallel|preparedXA), g.XID, 1)
		info = "XA START " + g.XID.String() + " " + info
	case XACommit, XARollback:
		b = appendXID(append(b, standalone|transactional|parallel|completedXA), g.XID, 1)
	}
	if g.Kind == XAPrepare || (g.Unchanged && g.Kind != DDL) {
		b = append(b, 1, 0xff) // no engine needs recovery
	}
	b = append(b, make([]byte, max(minLength-len(b), 0))...)
	e.add(g.Started, &Event{Name: "Gtid", Info: info, kind: replication.MARIADB_GTID_EVENT, flags: replication.LOG_EVENT_SUPPRESS_USE_F, body: b})
}
