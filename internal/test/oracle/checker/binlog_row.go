package checker

import (
	"bytes"
	"fmt"
)

// rowReader parses one row change from the output of mysqlbinlog -v:
//
//	UPDATE `d`.`t`
//	WHERE
//	  @1=1 /* INT meta=0 nullable=0 is_null=0 */
//	SET
//	  @1=2 /* INT meta=0 nullable=0 is_null=0 */
type rowReader struct {
	mysql   bool
	image   *image
	layouts map[string]int16
	tables  []Table

	change   change
	captured bool // a row of a captured table is being read
	section  byte // current row image: 'b' before, 'a' after, 0 none
	kinds    []byte
}

func (r *rowReader) beginRow(table int16, op operation, captured bool) {
	r.change, r.captured, r.section = change{table: table, op: op}, captured, 0
	r.image.reset()
}

// parseLine parses a WHERE, SET or column line of mysqlbinlog -v output.
func (r *rowReader) parseLine(line []byte) error {
	switch {
	case !r.captured:
		return nil
	case bytes.Equal(line, []byte("WHERE")):
		r.beginImage('b')
		return nil
	case bytes.Equal(line, []byte("SET")):
		r.beginImage('a')
		return nil
	}
	_, value, ok := bytes.Cut(line, []byte("="))
	i := bytes.LastIndex(value, []byte(" /* "))
	if !ok || i < 0 || r.section == 0 || !bytes.HasPrefix(line, []byte("  @")) {
		return fmt.Errorf("cannot parse row line %.80q", line)
	}
	r.addColumn(value[:i], columnKind(value[i+4:]))
	return nil
}

// beginImage finishes the current row image and starts the next one. The section argument is
// 'b' for a before image and 'a' for an after image.
func (r *rowReader) beginImage(section byte) {
	r.storeImage()
	r.section, r.kinds = section, r.kinds[:0]
	r.image.reset()
}

func (r *rowReader) storeImage() {
	switch r.section {
	case 'b':
		r.change.before = r.image.sum()
	case 'a':
		if r.change.op != rejected {
			r.change.after = r.image.sum()
		}
	}
}

// addColumn adds a value: NULL, a number such as -1 (4294967295), or a quoted string.
// mariadb-binlog does not escape quotes inside strings.
func (r *rowReader) addColumn(value []byte, k kind) {
	table := &r.tables[r.change.table]
	if table.Topic == "" || (table.Contract && k == skipped) {
		return
	}
	if known := table.layout; r.image.columns < len(known) && known.kindAt(r.image.columns) == skipped {
		k = skipped // a binary column that is printed like text
	}
	r.kinds = append(r.kinds, byte(k))
	switch {
	case bytes.Equal(value, []byte("NULL")):
		r.image.addNull(k)
	case k == text && len(value) >= 2 && value[0] == '\'':
		value = unquote(value[1:len(value)-1], r.mysql)
		r.image.addText(k, value)
		if table.DeadLetters != "" && isPoison(value) {
			r.change.op, r.change.after = rejected, r.image.hash(value[len(PoisonPrefix):])
		}
	default:
		value, _, _ = bytes.Cut(value, []byte(" ("))
		r.image.addInteger(k, value)
	}
}

// finishRow completes the row that is being parsed, and returns it with its column types. It
// returns false if no row of a captured table is being parsed.
func (r *rowReader) finishRow() (change, layout, bool) {
	if !r.captured || r.section == 0 {
		return change{}, "", false
	}
	r.storeImage()
	r.captured = false
	return r.change, layout(r.kinds), true
}

// layoutIndex returns the index of a list of column types in s.layouts, and caches the result.
func (r *rowReader) layoutIndex(l layout, s *source) int16 {
	n, ok := r.layouts[string(l)]
	if !ok {
		n = s.layoutOf(l)
		r.layouts[string(l)] = n
	}
	return n
}

// columnKind parses a printed column type, such as "VARSTRING(240) meta=240 …".
func columnKind(comment []byte) kind {
	if i := bytes.IndexAny(comment, "( "); i >= 0 {
		comment = comment[:i]
	}
	switch string(comment) {
	case "TINYINT":
		return 1
	case "SHORTINT":
		return 2
	case "MEDIUMINT":
		return 3
	case "INT":
		return 4
	case "LONGINT":
		return 8
	case "STRING", "VARSTRING", "TINYBLOB/TINYTEXT", "BLOB/TEXT", "MEDIUMBLOB/MEDIUMTEXT", "LONGBLOB/LONGTEXT":
		return text
	}
	return skipped
}
