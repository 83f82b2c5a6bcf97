package catalog

import (
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// Quote returns a backquoted identifier.
func Quote(name string) string { return "`" + strings.ReplaceAll(name, "`", "``") + "`" }

func quoteList(names []string, separator string) string {
	quoted := make([]string, len(names))
	for i, name := range names {
		quoted[i] = Quote(name)
	}
	return "(" + strings.Join(quoted, separator) + ")"
}

func quoteText(s string) string {
	return "'" + strings.ReplaceAll(strings.ReplaceAll(s, `\`, `\\`), "'", "''") + "'"
}

// ShowCreate returns the statement that SHOW CREATE TABLE prints.
func (d Dialect) ShowCreate(name Name, t *Table) string {
	var lines []string
	for _, c := range t.Columns {
		lines = append(lines, d.formatColumn(c))
	}
	for _, index := range t.Indexes {
		kind := "PRIMARY KEY"
		if index.Name != Primary {
			kind = "KEY " + Quote(index.Name)
		}
		lines = append(lines, kind+" "+quoteList(index.Columns, ","))
	}
	for _, k := range t.ForeignKeys {
		lines = append(lines, k.format(name.Database))
	}
	text := "CREATE TABLE " + Quote(name.Table) + " (\n  " + strings.Join(lines, ",\n  ") + "\n) ENGINE=InnoDB DEFAULT CHARSET=" + t.Charset.Name
	if d.MariaDB || t.Charset.Name == "utf8mb4" {
		text += " COLLATE=" + t.Charset.Collation
	}
	if t.Comment != "" {
		text += " COMMENT=" + quoteText(t.Comment)
	}
	return text
}

func (d Dialect) formatColumn(c Column) string {
	text := Quote(c.Name) + " " + d.formatType(c.Type)
	if c.NotNull {
		text += " NOT NULL"
	} else if strings.HasPrefix(c.Type.Name, "timestamp") {
		text += " NULL"
	}
	switch {
	case c.DefaultNow != "":
		text += " DEFAULT " + c.DefaultNow
	case c.Default.IsInt() && d.MariaDB:
		text += " DEFAULT " + c.Default.String()
	case !c.Default.IsNull():
		text += " DEFAULT " + quoteText(c.Default.String())
	case !c.NotNull && (d.MariaDB || c.Type.Code != mysql.MYSQL_TYPE_BLOB):
		text += " DEFAULT NULL"
	}
	if c.Comment != "" {
		text += " COMMENT " + quoteText(c.Comment)
	}
	return text
}

func (d Dialect) formatType(t Type) string {
	switch t.Code {
	case mysql.MYSQL_TYPE_VARCHAR:
		return "varchar(" + strconv.Itoa(t.Size) + ")"
	case mysql.MYSQL_TYPE_LONG:
		return Choose(d, "int", "int(11)")
	case mysql.MYSQL_TYPE_LONGLONG:
		return Choose(d, "bigint", "bigint(20)")
	}
	return t.Name
}

// ShowColumns returns the rows of SHOW COLUMNS.
func (d Dialect) ShowColumns(t *Table) (rows []Row) {
	for i, c := range t.Columns {
		nullable, key := "YES", ""
		if c.NotNull {
			nullable = "NO"
		}
		if slices.Contains(t.Key, i) {
			key = "PRI"
		} else if slices.ContainsFunc(t.Indexes, func(x Index) bool { return t.Column(x.Columns[0]) == i }) {
			key = "MUL"
		}
		rows = append(rows, NewRow(c.Name, d.formatType(c.Type), nullable, key, c.Default, ""))
	}
	return rows
}
