package binlog

import (
	"errors"
	"fmt"

	"cdcd/binlog/internal/fields"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// maxColumns is the column limit of MySQL and MariaDB. It also limits allocations for a corrupt
// event.
const maxColumns = 4096

var errTableMap = errors.New("table map event is malformed")

// parseTableMap decodes the body of a TABLE_MAP event, including the post-header. The result
// shares no memory with body. ENUM, SET and long CHAR columns, which are logged as STRING, get
// their real types. A column's Meta depends on its type:
//
//   - DECIMAL: the precision in the high byte, the scale in the low byte;
//   - CHAR and BINARY: the length in bytes;
//   - ENUM and SET: the size of a value in bytes;
//   - BIT: the number of whole bytes in the high byte, the remaining bits in the low byte;
//   - other types: the one or two metadata bytes as a little-endian number.
//
// Source: MySQL sql/rpl_utility.cc, table_def::table_def.
func parseTableMap(flavor event.Flavor, body []byte, postHeaderLen int) (*schema.TableMap, error) {
	f := &fields.Reader{Data: body}
	m := &schema.TableMap{TableNumber: tableNumber(f, postHeaderLen)}
	f.Skip(2) // flags
	m.ID.Database = prefixedName(f)
	m.ID.Name = prefixedName(f)
	n := f.Packed()
	if f.Err == nil && (n == 0 || n > maxColumns) {
		return nil, fmt.Errorf("table map of %s: invalid column count %d", m.ID, n)
	}
	types := f.Bytes(int(n))
	meta := &fields.Reader{Data: f.Bytes(f.PackedLen())}
	nullable := f.Bytes((int(n) + 7) / 8)
	if f.Err != nil {
		return nil, fmt.Errorf("table map event: %w", f.Err)
	}
	m.Columns = make([]schema.WireColumn, n)
	for i, t := range types {
		m.Columns[i] = wireColumn(t, meta)
		m.Columns[i].Nullable = bitAt(nullable, i)
	}
	if meta.Err != nil || len(meta.Data) != 0 {
		return nil, problem.Errorf("binlog.undecodable", "%w: table %s: the column metadata does not match the column types", errTableMap, m.ID)
	}
	if err := parseMetadata(flavor, f.Rest(), m); err != nil {
		return nil, fmt.Errorf("table map of %s: %w", m.ID, err)
	}
	return m, nil
}

// prefixedName reads a length-prefixed, NUL-terminated name.
func prefixedName(f *fields.Reader) string {
	s := string(f.Bytes(int(f.U8())))
	f.Skip(1)
	return s
}

// bitAt returns bit i of a bitmap that starts with the lowest bit.
func bitAt(bitmap []byte, i int) bool { return bitmap[i>>3]>>(i&7)&1 != 0 }

// wireColumn reads the metadata of a column of type t.
func wireColumn(t byte, meta *fields.Reader) schema.WireColumn {
	switch t {
	case schema.WireString, schema.WireEnum, schema.WireSet:
		return parseStringMeta(meta)
	case schema.WireNewDecimal:
		precision, scale := meta.U8(), meta.U8()
		return schema.WireColumn{Type: t, Meta: uint16(precision)<<8 | uint16(scale)}
	case schema.WireVarchar, schema.WireVarString, schema.WireBit, schema.WireVarcharCompressed:
		return schema.WireColumn{Type: t, Meta: meta.U16()}
	case schema.WireFloat, schema.WireDouble, schema.WireBlob, schema.WireTinyBlob, schema.WireMediumBlob, schema.WireLongBlob, schema.WireBlobCompressed,
		schema.WireGeometry, schema.WireJSON, schema.WireVector, schema.WireTimestamp2, schema.WireDatetime2, schema.WireTime2:
		return schema.WireColumn{Type: t, Meta: uint16(meta.U8())}
	default:
		return schema.WireColumn{Type: t}
	}
}

// parseStringMeta reads the real type (CHAR, ENUM or SET) and the length of a column that is
// logged as STRING. Bits 4 and 5 of the type byte are 1 in all these types, so MySQL reuses
// them: for a CHAR longer than 255 bytes they hold the upper two bits of the length, inverted.
// Source: MySQL sql/field.cc, Field_string::do_save_field_metadata.
func parseStringMeta(meta *fields.Reader) schema.WireColumn {
	folded, length := meta.U8(), uint16(meta.U8())
	c := schema.WireColumn{Type: folded | 0x30, Meta: uint16(^folded&0x30)<<4 | length}
	if c.Type != schema.WireString && (folded != c.Type || !isEnumOrSet(c.Type)) {
		meta.Err = errTableMap
	}
	return c
}
