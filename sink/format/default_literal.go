package format

import (
	"regexp"
	"strings"

	"cdcd/schema"
)

// storedLiteral returns a column's DEFAULT literal, unescaped, as the server would store it in
// a row. It returns false if the stored value is uncertain:
//   - a date is abbreviated;
//   - the literal has more digits than the column holds;
//   - a string is written in hex;
//   - a TIMESTAMP depends on the MySQL session's time zone.
//
// SHOW CREATE TABLE produces only the last case. A CREATE TABLE in the binlog may contain any
// of them.
func storedLiteral(c *schema.Column) (schema.Default, bool) {
	d := c.Default
	if d.Quoted {
		d.Text = d.Unescaped()
	}
	switch c.Type {
	case schema.TypeDate:
		return d, plainDate.MatchString(d.Text)
	case schema.TypeDatetime:
		return d, plainDatetime.MatchString(d.Text) && countFractionDigits(d.Text) <= max(c.Scale, 0)
	case schema.TypeTime:
		return d, plainTime.MatchString(d.Text) && countFractionDigits(d.Text) <= max(c.Scale, 0)
	case schema.TypeTimestamp:
		return d, plainDatetime.MatchString(d.Text) && strings.HasPrefix(d.Text, "0000")
	case schema.TypeYear:
		return d, plainYear.MatchString(d.Text)
	case schema.TypeBit:
		return d, !d.Quoted
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText:
		if c.Type == schema.TypeChar {
			d.Text = strings.TrimRight(d.Text, " ")
		}
		return d, d.Quoted || plainNumber.MatchString(d.Text)
	case schema.TypeBinary, schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		_, hex := hexLiteral(d.Text)
		return d, d.Quoted || hex || plainNumber.MatchString(d.Text)
	case schema.TypeEnum, schema.TypeSet:
		return d, d.Quoted
	default:
		return d, true
	}
}

var (
	plainDate     = regexp.MustCompile(`^\d{4}-\d\d-\d\d$`)
	plainDatetime = regexp.MustCompile(`^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?$`)
	plainTime     = regexp.MustCompile(`^-?\d{2,3}:\d\d:\d\d(\.\d+)?$`)
	plainYear     = regexp.MustCompile(`^\d{4}$`)
	plainNumber   = regexp.MustCompile(`^-?[1-9]\d*$`)
)

// countFractionDigits counts the digits after the point.
func countFractionDigits(text string) int {
	_, digits, _ := strings.Cut(text, ".")
	return len(digits)
}
