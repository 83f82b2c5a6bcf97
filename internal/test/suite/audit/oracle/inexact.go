package oracle

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/test/env/sqlgen"
)

// Loses reports whether the format is documented not to preserve a stored value. See "With Debezium's
// defaults" in docs/reference/types.md.
func (f Format) Loses(c *sqlgen.Column, stored Row) bool {
	s, ok := stored[c.Name]
	switch {
	case ok && s == "" && Kind(c) == "geometry": // ALTER TABLE stores it in a new NOT NULL column
		return true
	case f == Init:
		return false
	case !ok: // the default replaces it
		return c.Default.Valid && c.Default.String != "NULL"
	}
	switch Kind(c) {
	case "integer":
		n, err := strconv.ParseInt(s, 10, 64)
		return err != nil || (c.ColumnType == "tinyint(1)" && n != 0 && n != 1)
	case "year":
		return s == "0"
	case "date", "datetime", "timestamp":
		date, err := time.Parse(time.DateOnly, s[:len(time.DateOnly)])
		return err != nil || date.Year() < 1583
	case "uuid":
		return strings.HasSuffix(s, "00")
	case "json": // SELECT prints an empty value as null
		return s == "null"
	}
	return c.DataType == "longtext" && s == "" // MariaDB's empty JSON
}

// approximates reports whether two values differ only as documented for Debezium's defaults.
func (f Format) approximates(c *sqlgen.Column, stored, published string) bool {
	if f == Init {
		return false
	}
	switch Kind(c) {
	case "float", "double": // a snapshot has six digits of a FLOAT, and a REAL is streamed as one
		a, errA := strconv.ParseFloat(stored, 64)
		b, errB := strconv.ParseFloat(published, 64)
		return errA == nil && errB == nil && math.Abs(a-b) <= 1e-5*math.Abs(a)
	case "enum", "set": // labels from streamed DDL keep their trailing spaces
		return strings.ReplaceAll(stored, " ", "") == strings.ReplaceAll(published, " ", "")
	}
	return false
}

// hasExcessDigits reports whether a JSON value is more precise than a FLOAT, as after a conversion from DOUBLE.
func hasExcessDigits(v any) bool {
	f, _ := strconv.ParseFloat(fmt.Sprint(v), 64) // null yields 0
	return strconv.FormatFloat(f, 'g', -1, 32) != strconv.FormatFloat(f, 'g', -1, 64)
}
