package contracttest_test

import (
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"cdcd/internal/test/env/mysqltest"
)

// database is a session on the test's server.
type database struct {
	t    *testing.T
	conn *sql.Conn
}

type table struct {
	name    string
	columns []column
}

type column struct {
	name, typ           string
	nullable, generated bool
}

func (c column) hasType(parts ...string) bool {
	return slices.ContainsFunc(parts, func(part string) bool { return strings.Contains(c.typ, part) })
}

// columnOf returns the first of the field's columns that exists.
func (t table) columnOf(f field) column {
	for _, name := range f.from {
		if i := slices.IndexFunc(t.columns, func(c column) bool { return strings.EqualFold(c.name, name) }); i >= 0 {
			return t.columns[i]
		}
	}
	return column{name: "NULL"}
}

func (d database) query(statement string) [][]sql.NullString {
	rows, err := mysqltest.Query(d.t.Context(), d.conn, statement)
	if err != nil {
		d.t.Fatalf("%s: %v", statement, err)
	}
	return rows
}

// try runs a statement and reports whether the server accepted it.
func (d database) try(statement string) bool {
	_, err := d.conn.ExecContext(d.t.Context(), statement)
	if _, rejected := errors.AsType[*mysql.MySQLError](err); err != nil && !rejected {
		d.t.Fatalf("%s: %v", statement, err)
	}
	return err == nil
}

// reset creates the scenario's tables and returns their dump.
func (d database) reset(s *scenario) string {
	d.query("DROP TABLE IF EXISTS retired, " + strings.Join(tableNames, ", "))
	dump := []string{d.query("SHOW CREATE DATABASE shop")[0][1].String}
	for _, name := range []string{"orders", "other"} {
		for attempts := 0; !d.try(s.createTable(name)); attempts++ {
			if attempts == 100 {
				d.t.Fatal("cannot create table", name)
			}
		}
		dump = append(dump, d.query("SHOW CREATE TABLE " + name)[0][1].String)
	}
	return strings.Join(dump, ";\n") + ";\n"
}

func (d database) tables() (tables []table) {
	for _, name := range d.query("SHOW TABLES") {
		t := table{name: name[0].String}
		for _, c := range d.query("SHOW COLUMNS FROM " + t.name) {
			t.columns = append(t.columns, column{c[0].String, c[1].String, c[2].String == "YES", strings.Contains(c[5].String, "VIRTUAL")})
		}
		tables = append(tables, t)
	}
	return tables
}

// writeRows inserts, updates and deletes a row, which leaves the table empty for the next ALTER. It
// returns the records that the contract must publish.
func (d database) writeRows(s *scenario, t table) (want []change) {
	var inserted, updated []string
	for _, c := range t.columns {
		if c.generated {
			continue
		}
		inserted = append(inserted, c.name+"="+s.value(c))
		if c != t.columnOf(s.fields[0]) && s.oneIn(2) {
			updated = append(updated, c.name+"="+s.value(c))
		}
	}
	statements := []string{"INSERT INTO " + t.name + " SET " + strings.Join(inserted, ", ")}
	if updated != nil {
		statements = append(statements, "UPDATE "+t.name+" SET "+strings.Join(updated, ", "))
	}
	var previous []string
	for _, statement := range append(statements, "DELETE FROM "+t.name) {
		d.query(statement)
		if !s.publishes(t) {
			continue
		}
		row := d.selectRow(s, t)
		switch {
		case slices.Equal(row, previous):
		case previous == nil:
			want = append(want, change{"Created", row[0], row, nil})
		case row != nil:
			want = append(want, change{"Updated", row[0], row, previous})
		default:
			want = append(want, change{"Deleted", previous[0], nil, previous})
			if !s.stream {
				want = append(want, change{Key: previous[0]})
			}
		}
		previous = row
	}
	return want
}

// selectRow returns the fields of the table's row, or nil if no row satisfies the condition.
func (d database) selectRow(s *scenario, t table) (values []string) {
	var list []string
	for _, f := range s.fields {
		c := t.columnOf(f)
		if f.masked && c.name != "NULL" {
			c.name = "'***'"
		} else if f.fieldType == "string" && c.hasType("bit", "zerofill", "year") {
			c.name += "+0"
		}
		list = append(list, fmt.Sprintf("IF(%s IS NULL, NULL, %s)", c.name, fmt.Sprintf(f.selected, c.name)))
	}
	query := "SELECT " + strings.Join(list, ", ") + " FROM " + t.name
	if s.filtered {
		query += " WHERE " + t.columnOf(s.fields[1]).name + " > 0"
	}
	for _, row := range d.query(query) {
		for i, v := range row {
			values = append(values, s.fields[i].normalize(v.String, v.Valid))
		}
	}
	return values
}
