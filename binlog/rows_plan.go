package binlog

import (
	"fmt"
	"sync"

	"cdcd/binlog/internal/column"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// rowsPlan holds the column decoders for one TABLE_MAP event and one version of the table
// definition. Readers in different goroutines may share it.
type rowsPlan struct {
	columns []column.Decoder
	hidden  int              // number of MariaDB's hidden columns at the end of each image
	raw     []column.Decoder // decoders that keep JSON binary, for applying partial updates
	json    []int            // indexes of the binary JSON columns
	scratch sync.Pool        // reusable decoding buffers (*column.Workspace)
	// notNull holds the indexes of the NOT NULL columns that the table map marks as nullable; see
	// [schema.Tracker.Resolve].
	notNull   []int
	exactJSON bool // see Config.ExactJSON

	// mismatch is the template of the error for a value that the definition does not allow.
	mismatch SchemaError
}

// compileRows builds the column decoders for rows of table t. It is called once per table map
// and version of the table definition. It fails if m does not match t or a column cannot be
// decoded.
func compileRows(m *schema.TableMap, t *schema.Table) (*rowsPlan, error) {
	hidden := t.Hidden(m)
	if len(m.Columns)-hidden != len(t.Columns) {
		return nil, problem.Errorf("table.definition", "table %s has %d columns in the binlog but %d in its definition stored by cdcd (version %d)",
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
		if m.Columns[i].Nullable && !t.Columns[i].Nullable {
			p.notNull = append(p.notNull, i)
		}
	}
	p.compileRawDecoders()
	p.scratch.New = func() any { return new(column.Workspace) }
	return p, nil
}

// initReader prepares r to decode the row images in r.header without copying them. The caller
// must have parsed r.header.
func (p *rowsPlan) initReader(r *rowsReader) error {
	h := &r.header
	if all := len(p.columns) + p.hidden; h.columns != all {
		return fmt.Errorf("%w: column count is %d in the rows event but %d in its table map", event.ErrDamaged, h.columns, all)
	}
	r.plan, r.cursor.Data, r.cursor.Exact = p, h.images, p.exactJSON
	if h.op == event.Create {
		r.missing = event.Default
	}
	return nil
}
