package snapshot

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cdcd/event"
	"cdcd/schema"
)

var (
	errPacketShort = errors.New("the row packet from the server is too short for its columns")
	errPacketLong  = errors.New("the row packet from the server has extra data after its last column")
)

// decoder decodes rows in MySQL's text protocol. It produces the same values as the binlog
// decoder. The query must select the expressions from [decoder.selectList]. A decoder is built
// once per table version and is safe for concurrent use.
type decoder struct {
	columns []textColumn
	// unrounded holds second, exact copies of the columns that the server rounds. They follow the
	// table's columns in a row packet, and only contracts receive them.
	unrounded []unroundedColumn
	scratch   sync.Pool // a pool of *[]byte for the row readers
}

type unroundedColumn struct {
	textColumn
	index int
}

// newDecoder returns a decoder for the rows of t, or an error if a column cannot be decoded.
// The columns listed in "exact", such as key columns, are read without rounding or lossy
// character conversion.
func newDecoder(t *schema.Table, exact []int) (*decoder, error) {
	d := &decoder{columns: make([]textColumn, len(t.Columns))}
	for i := range t.Columns {
		if err := d.columns[i].compile(&t.Columns[i]); err != nil {
			return nil, fmt.Errorf("table %s, column %s: %w", t.ID, t.Columns[i].Name, err)
		}
	}
	for _, i := range exact {
		d.columns[i].makeExact(&t.Columns[i])
	}
	d.scratch.New = func() any { return new([]byte) }
	return d, nil
}

// forFlavor returns a decoder that accepts empty JSON values if the server is MariaDB. It stores
// JSON as text, and ADD COLUMN fills a NOT NULL column with empty strings.
func (d *decoder) forFlavor(flavor event.Flavor) *decoder {
	if flavor != event.MariaDB {
		return d
	}
	next := &decoder{columns: slices.Clone(d.columns), unrounded: d.unrounded, scratch: sync.Pool{New: d.scratch.New}}
	for i := range next.columns {
		next.columns[i].emptyErr = nil
	}
	return next
}

// forOutputs returns a decoder that also selects the exact values that contracts need.
func (d *decoder) forOutputs(t *schema.Table, outputs *Outputs) *decoder {
	if !slices.ContainsFunc(outputs.All(), Output.IsContract) {
		return d
	}
	return d.withUnrounded(t)
}

// withUnrounded returns a decoder that also selects the exact values of floating-point columns.
func (d *decoder) withUnrounded(t *schema.Table) *decoder {
	next := &decoder{columns: d.columns, scratch: sync.Pool{New: d.scratch.New}}
	for i, c := range d.columns {
		if def := &t.Columns[i]; def.Type == schema.TypeFloat || def.Type == schema.TypeReal || (def.Type == schema.TypeDouble && def.Scale >= 0) {
			c.makeExact(def)
			next.unrounded = append(next.unrounded, unroundedColumn{c, i})
		}
	}
	return next
}

// selectList returns the SELECT expressions, starting with one for each column in table order.
func (d *decoder) selectList() string {
	var list strings.Builder
	for i := range d.columns {
		if i > 0 {
			list.WriteString(", ")
		}
		list.WriteString(d.columns[i].expression)
	}
	for i := range d.unrounded {
		list.WriteString(", " + d.unrounded[i].expression)
	}
	return list.String()
}

// decodeRow decodes one row packet. It stores the value of column i in after[i]. The values
// share memory with the packet or with *scratch, and each call overwrites *scratch. Decoding
// errors wrap ErrDamaged and contain no row values.
func (d *decoder) decodeRow(packet []byte, scratch *[]byte, after []event.Value) error {
	return d.decodeRowAs(packet, scratch, after, false)
}

// decodeRowAs is like decodeRow. If exact is set, it uses the values of d.unrounded.
func (d *decoder) decodeRowAs(packet []byte, scratch *[]byte, after []event.Value, exact bool) error {
	if len(after) != len(d.columns) {
		return rowBufferError(len(after), len(d.columns))
	}
	*scratch = (*scratch)[:0]
	for i := range after {
		c := &d.columns[i]
		field, rest, err := cutField(packet)
		switch {
		case err != nil:
		case field == nil:
			after[i], err = event.Value{Kind: event.Null}, c.nullErr
		default:
			err = c.decode(c, field, scratch, &after[i])
		}
		if err != nil {
			return fmt.Errorf("%w: column %s: %w", event.ErrDamaged, c.name, err)
		}
		packet = rest
	}
	for i := range d.unrounded {
		c := &d.unrounded[i]
		field, rest, err := cutField(packet)
		if exact && field != nil {
			err = c.decode(&c.textColumn, field, scratch, &after[c.index])
		}
		if err != nil {
			return fmt.Errorf("%w: column %s: %w", event.ErrDamaged, c.name, err)
		}
		packet = rest
	}
	if len(packet) > 0 {
		return fmt.Errorf("%w: %w", event.ErrDamaged, errPacketLong)
	}
	return nil
}

func rowBufferError(length, columns int) error {
	return fmt.Errorf("row buffer length %d does not match column count %d; this is a bug in cdcd, report it", length, columns)
}

// documentColumns returns the indexes of the columns that must not be empty.
func (d *decoder) documentColumns() (indexes []int) {
	for i := range d.columns {
		if d.columns[i].emptyErr != nil {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// checkDocuments decodes only the columns from documentColumns. An error there must end the snapshot
// before the pipeline decodes the row, whose errors stop the connector.
func (d *decoder) checkDocuments(packet []byte, indexes []int) error {
	for i := 0; len(indexes) > 0; i++ {
		field, rest, err := cutField(packet)
		packet = rest
		if i == indexes[0] {
			indexes = indexes[1:]
			if field != nil && len(field) == 0 {
				err = d.columns[i].emptyErr
			}
		}
		if err != nil {
			return fmt.Errorf("%w: column %s: %w", event.ErrDamaged, d.columns[i].name, err)
		}
	}
	return nil
}

const fieldNull = 0xfb // first byte of a NULL field; a smaller byte is a field length

// cutField splits the first field off a packet. field is nil only for NULL.
func cutField(packet []byte) (field, rest []byte, err error) {
	if len(packet) == 0 {
		return nil, nil, errPacketShort
	}
	n := uint64(packet[0])
	rest = packet[1:]
	switch {
	case n == fieldNull:
		return nil, rest, nil
	case n > fieldNull:
		if n, rest, err = longLength(packet); err != nil {
			return nil, nil, err
		}
	}
	if n > uint64(len(rest)) {
		return nil, nil, errPacketShort
	}
	return rest[:n:n], rest[n:], nil
}

// longLength reads a multi-byte length-encoded integer of the MySQL protocol.
func longLength(packet []byte) (n uint64, rest []byte, err error) {
	size := 0
	switch packet[0] {
	case 0xfc:
		size = 2
	case 0xfd:
		size = 3
	case 0xfe:
		size = 8
	default:
		return 0, nil, errors.New("invalid length prefix in a row packet from the server")
	}
	if len(packet) <= size {
		return 0, nil, errPacketShort
	}
	var full [8]byte
	copy(full[:], packet[1:1+size])
	return binary.LittleEndian.Uint64(full[:]), packet[1+size:], nil
}
