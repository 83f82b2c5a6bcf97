package eventlog

import (
	"strconv"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
)

const maxRowsSize = 8192 // binlog_row_event_max_size

// addRows adds the events of a statement in row format.
func (e *encoder) addRows(s Statement) {
	switch {
	case s.Text == "":
	case e.MariaDB:
		e.add(s.Started, &Event{Name: "Annotate_rows", Info: s.Text, kind: replication.MARIADB_ANNOTATE_ROWS_EVENT, body: []byte(s.Text)})
	default:
		e.add(s.Started, &Event{Name: "Rows_query", Info: "# " + s.Text, kind: replication.ROWS_QUERY_EVENT, flags: replication.LOG_EVENT_IGNORABLE_F, body: append([]byte{0}, s.Text...)})
	}
	for _, t := range s.Tables {
		e.add(s.Started, &Event{Name: "Table_map", Info: "table_id: " + strconv.Itoa(t.ID) + " (" + t.Name.String() + ")", kind: replication.TABLE_MAP_EVENT, body: e.encodeTableMap(t, s.OpensParent)})
	}
	for changes := s.Changes; len(changes) > 0; {
		changes = e.addRowsEvent(s, changes)
	}
}

// addRowsEvent adds the leading changes that fit into one event, and returns the others.
func (e *encoder) addRowsEvent(s Statement, changes []Change) []Change {
	t := s.Table(changes[0].Table)
	header := len(e.rowsEvent(s, t, nil, false).body)
	var rows []byte
	for ; len(changes) > 0 && changes[0].Table == t.Name; changes = changes[1:] {
		more := e.appendRow(e.appendRow(rows, t.Definition, changes[0].Before, t.BeforeColumns), t.Definition, changes[0].After, t.AfterColumns)
		if len(rows) > 0 && header+len(more) > maxRowsSize {
			break
		}
		rows = more
	}
	e.add(s.Started, e.rowsEvent(s, t, rows, len(changes) == 0))
	return changes
}

func (e *encoder) rowsEvent(s Statement, t Table, rows []byte, last bool) *Event {
	const statementEnd, noForeignKeyChecks, sqlForeignKeys = 1, 2, 16
	name, kind, images := "Update_rows", replication.UPDATE_ROWS_EVENTv2, []Columns{t.BeforeColumns, t.AfterColumns}
	if c := s.Changes[0]; c.Before == nil {
		name, kind, images = "Write_rows", replication.WRITE_ROWS_EVENTv2, images[1:]
	} else if c.After == nil {
		name, kind, images = "Delete_rows", replication.DELETE_ROWS_EVENTv2, images[:1]
	}
	info, flags := "table_id: "+strconv.Itoa(t.ID), 0
	if e.LogsCascades {
		flags = sqlForeignKeys
	}
	if s.SkipsForeignKeys || t.Name != s.Tables[0].Name {
		flags |= noForeignKeyChecks
	}
	if last {
		info, flags = info+" flags: STMT_END_F", flags|statementEnd
	}
	b := appendInt(appendInt(make([]byte, 0, 16+len(rows)), t.ID, 6), flags, 2)
	if e.MariaDB {
		name, kind = name+"_v1", kind-replication.WRITE_ROWS_EVENTv2+replication.WRITE_ROWS_EVENTv1
	} else {
		b = appendInt(b, 2, 2) // no extra data
	}
	b = appendPacked(b, len(t.Definition.Columns))
	for _, image := range images {
		b = appendBitmap(b, len(t.Definition.Columns), !e.MariaDB && image == nil, image.contains)
	}
	return &Event{Name: name, Info: info, kind: kind, body: append(b, rows...)}
}

// appendBitmap appends n bits, and fills the last byte with padding.
func appendBitmap(b []byte, n int, padding bool, isSet func(int) bool) []byte {
	for i := 0; i < n || i%8 != 0; i++ {
		if i%8 == 0 {
			b = append(b, 0)
		}
		if (i < n && isSet(i)) || (i >= n && padding) {
			b[len(b)-1] |= 1 << (i % 8)
		}
	}
	return b
}

func (e *encoder) appendRow(b []byte, t *catalog.Table, row catalog.Row, image Columns) []byte {
	present := make([]int, 0, 16)
	for i := range row {
		if image.contains(i) {
			present = append(present, i)
		}
	}
	b = appendBitmap(b, len(present), e.MariaDB, func(i int) bool { return row[present[i]].IsNull() })
	for _, i := range present {
		switch v, typ := row[i], t.Columns[i].Type; {
		case v.IsNull():
		case typ.Codec != nil:
			b = append(b, typ.Codec.Encode(v.String())...)
		case typ.IsText():
			text, width := t.Charset.Encode(v.String()), typ.Size
			if typ.Code == mysql.MYSQL_TYPE_VARCHAR {
				width = min(1+typ.Size*t.Charset.MaxBytes/256, 2)
			}
			b = append(appendInt(b, len(text), width), text...)
		default:
			b = appendInt(b, v.Int(), typ.Size)
		}
	}
	return b
}

func (e *encoder) encodeTableMap(table Table, opensParent bool) []byte {
	const exactBitLengths, referredByForeignKey = 1, 2
	t, flags := table.Definition, exactBitLengths
	if opensParent && !e.MariaDB {
		flags |= referredByForeignKey
	}
	b := appendInt(appendInt(make([]byte, 0, 96), table.ID, 6), flags, 2)
	b = append(appendString(b, table.Name.Database), 0)
	b = appendPacked(append(appendString(b, table.Name.Table), 0), len(t.Columns))
	var sizes []byte
	for _, c := range t.Columns {
		if codec := c.Type.Codec; codec != nil {
			b, sizes = append(b, codec.Code), append(sizes, codec.Metadata...)
			continue
		}
		b = append(b, c.Type.Code)
		switch c.Type.Code {
		case mysql.MYSQL_TYPE_VARCHAR:
			sizes = appendInt(sizes, c.Type.Size*t.Charset.MaxBytes, 2)
		case mysql.MYSQL_TYPE_BLOB:
			sizes = append(sizes, byte(c.Type.Size))
		}
	}
	b = appendBitmap(appendString(b, string(sizes)), len(t.Columns), false, func(i int) bool { return !t.Columns[i].NotNull })
	if e.FullMetadata || !e.MariaDB {
		b = appendMinimalMetadata(b, t)
	}
	if e.FullMetadata {
		b = e.appendFullMetadata(b, t)
	}
	return b
}

// appendField appends a field of optional metadata, unless it is empty.
func appendField(b []byte, kind byte, value []byte) []byte {
	if len(value) == 0 {
		return b
	}
	return appendString(append(b, kind), string(value))
}

func appendMinimalMetadata(b []byte, t *catalog.Table) []byte {
	const binaryCollation = 63
	var numeric, textual int
	unsigned, charsets := make([]byte, (len(t.Columns)+7)/8), appendPacked(nil, int(t.Charset.ID))
	for _, c := range t.Columns {
		switch codec := c.Type.Codec; {
		case c.Type.IsText():
			textual++
		case codec != nil && codec.Unsigned:
			unsigned[numeric/8] |= 0x80 >> (numeric % 8)
			numeric++
		case codec == nil || codec.Numeric:
			numeric++
		case codec.Binary:
			charsets = append(appendPacked(charsets, textual), binaryCollation)
			textual++
		}
	}
	b = appendField(b, replication.TABLE_MAP_OPT_META_SIGNEDNESS, unsigned[:(numeric+7)/8])
	if textual == 0 {
		return b
	}
	return appendField(b, replication.TABLE_MAP_OPT_META_DEFAULT_CHARSET, charsets)
}

func (e *encoder) appendFullMetadata(b []byte, t *catalog.Table) []byte {
	var names, key []byte
	visible := make([]byte, (len(t.Columns)+7)/8)
	for i, c := range t.Columns {
		names = appendString(names, c.Name)
		visible[i/8] |= 0x80 >> (i % 8)
	}
	for _, i := range t.Key {
		key = appendPacked(key, i)
	}
	b = appendField(b, replication.TABLE_MAP_OPT_META_COLUMN_NAME, names)
	b = appendField(b, replication.TABLE_MAP_OPT_META_SIMPLE_PRIMARY_KEY, key)
	return appendField(b, replication.TABLE_MAP_OPT_META_COLUMN_VISIBILITY, catalog.Choose(e.Dialect, visible, nil))
}
