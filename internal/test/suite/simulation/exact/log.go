package exact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"
)

// Log contains the committed row changes in one server's binlog.
type Log struct {
	transactions [][]change
	boundaries   map[Position]int // the number of transactions before each event
}

// change is an insert, update or delete of one row.
type change struct {
	source        Source
	before, after []Column // nil if the row does not exist
}

// Column is a value of a row.
type Column struct {
	Name  string
	Value any
}

// FindInsert returns the index of the first transaction that begins with the insert of a row, or -1.
func (l Log) FindInsert(table string, id int64) int {
	return slices.IndexFunc(l.transactions, func(t []change) bool {
		return t[0].source.table() == table && t[0].before == nil && idOf(t[0].after) == id
	})
}

// Layouts has the column names of each table, at its creation and after each ALTER TABLE.
type Layouts map[string][][]string

// ParseLog interprets a whole binlog. It ignores the tables without a layout.
func ParseLog(events []*replication.BinlogEvent, layouts Layouts) Log {
	p := parser{log: Log{boundaries: map[Position]int{}}, layouts: layouts, alters: map[string]int{}, prepared: map[string][]change{}}
	for _, e := range events {
		p.addEvent(e)
		p.log.boundaries[Position{p.file, e.Header.LogPos}] = len(p.log.transactions)
	}
	return p.log
}

type parser struct {
	log     Log
	layouts Layouts

	file, gtid string
	alters     map[string]int // by table
	open       []change
	prepared   map[string][]change // by XID
}

func (p *parser) addEvent(event *replication.BinlogEvent) {
	switch e := event.Event.(type) {
	case *replication.RotateEvent:
		p.file = string(e.NextLogName)
	case *replication.GTIDEvent:
		if e.GNO != 0 {
			p.gtid = fmt.Sprintf("%x-%x-%x-%x-%x:%d", e.SID[:4], e.SID[4:6], e.SID[6:8], e.SID[8:10], e.SID[10:], e.GNO)
		}
	case *replication.MariadbGTIDEvent:
		p.gtid = e.GTID.String()
	case *replication.RowsEvent:
		p.addRows(event.Header, e)
	case *replication.XIDEvent:
		p.commit(p.open)
	case *replication.QueryEvent:
		p.addStatement(string(e.Query))
	}
}

func (p *parser) addStatement(text string) {
	words := strings.Fields(text)
	switch {
	case strings.HasPrefix(text, "ALTER TABLE "):
		p.alters[words[2]]++
	case strings.HasPrefix(text, "XA END "):
		p.prepared[words[2]], p.open = p.open, nil
	case strings.HasPrefix(text, "XA COMMIT "):
		p.commit(p.prepared[words[2]])
	}
}

func (p *parser) commit(changes []change) {
	if len(changes) > 0 {
		p.log.transactions = append(p.log.transactions, changes)
	}
	p.open = nil
}

func (p *parser) addRows(h *replication.EventHeader, e *replication.RowsEvent) {
	source := Source{
		Database: string(e.Table.Schema), Table: string(e.Table.Table), Snapshot: "false",
		ServerID: h.ServerID, GTID: p.gtid, Position: Position{p.file, h.LogPos - h.EventSize},
	}
	layouts := p.layouts[source.table()]
	if layouts == nil {
		return
	}
	names, images := layouts[p.alters[source.table()]], e.Rows
	nextImage := func() (row []Column) {
		for i, name := range names {
			row = append(row, Column{name, images[0][i]})
		}
		images = images[1:]
		return row
	}
	for ; len(images) > 0; source.Row++ {
		c := change{source: source}
		if e.Type() != replication.EnumRowsEventTypeInsert {
			c.before = nextImage()
		}
		if e.Type() != replication.EnumRowsEventTypeDelete {
			c.after = nextImage()
		}
		p.open = append(p.open, c)
	}
}
