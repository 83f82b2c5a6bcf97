package binlog

import (
	"fmt"
	"sync"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/schema"
)

// rowsPlan decodes the row images of one table map with one table version.
// Any number of goroutines may use readers of it at the same time.
type rowsPlan struct {
	columns []column.Decoder
	hidden  int              // columns after them in the images, which are MariaDB's own
	raw     []column.Decoder // the same, with JSON documents as they are; nil without JSON
	json    []int            // the columns of binary JSON
	scratch sync.Pool        // *column.Workspace, lent to readers

	// mismatch is the template of the error for a value that the definition does not have.
	mismatch UnreadError
}

// compileRows checks that m describes rows of t, and prepares their decoding.
// It is called once per table map and table version. An error says that the
// two do not belong together, or that a column cannot be decoded.
func compileRows(m *schema.TableMap, t *schema.Table) (*rowsPlan, error) {
	hidden := t.Hidden(m)
	if len(m.Columns)-hidden != len(t.Columns) {
		return nil, fmt.Errorf("table %s has %d columns in the binlog but %d in its definition (version %d)",
			t.ID, len(m.Columns), len(t.Columns), t.Version)
	}
	p := &rowsPlan{columns: make([]column.Decoder, len(t.Columns)), hidden: hidden}
	for i := range t.Columns {
		c, err := column.Compile(&t.Columns[i], m.Columns[i], m.Meta, i)
		if err != nil {
			return nil, fmt.Errorf("table %s, column %s: %w", t.ID, t.Columns[i].Name, err)
		}
		p.columns[i] = c
		if m.Columns[i].Type == schema.WireJSON {
			p.json = append(p.json, i)
		}
	}
	p.keepRaw()
	p.scratch.New = func() any { return new(column.Workspace) }
	return p, nil
}

// open makes r, which has the header of an event and nothing else, a reader of its row images.
// It reads the event's bytes in place.
func (p *rowsPlan) open(r *rowsReader) error {
	h := &r.header
	if all := len(p.columns) + p.hidden; h.columns != all {
		return fmt.Errorf("%w: rows event of %d columns for a table map of %d", event.ErrDamaged, h.columns, all)
	}
	r.plan, r.cursor.Data = p, h.images
	if h.op == event.Create {
		r.missing = event.Default
	}
	return nil
}
