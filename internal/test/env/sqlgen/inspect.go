package sqlgen

import (
	"cmp"
	"context"
	"database/sql"
	"slices"
	"strings"

	"cdcd/internal/test/env/mysqltest"
)

// Inspect reads the definitions in some databases, whose names must not contain ' or \.
func Inspect(ctx context.Context, q mysqltest.Queryer, databases ...string) (*State, error) {
	in := " IN ('" + strings.Join(databases, "','") + "')"
	where, s := " WHERE TABLE_SCHEMA"+in, &State{}
	for _, view := range []struct {
		query string
		add   func([]sql.NullString)
	}{
		{"SCHEMA_NAME FROM information_schema.SCHEMATA WHERE SCHEMA_NAME" + in, s.addDatabase},
		{"TABLE_SCHEMA, TABLE_NAME, ENGINE, TABLE_COLLATION, TABLE_TYPE FROM information_schema.TABLES" +
			where + " AND TABLE_TYPE IN ('BASE TABLE', 'SYSTEM VERSIONED')", s.addTable},
		{"TABLE_SCHEMA, TABLE_NAME, COLUMN_NAME, DATA_TYPE, COLUMN_TYPE, CHARACTER_SET_NAME, COLLATION_NAME, EXTRA, GENERATION_EXPRESSION," +
			" IS_NULLABLE, COLUMN_DEFAULT, /*M! NULL AS */ SRS_ID FROM information_schema.COLUMNS" + where + " ORDER BY ORDINAL_POSITION", s.route((*Table).addColumn)},
		{"TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, INDEX_TYPE, NON_UNIQUE, COLUMN_NAME FROM information_schema.STATISTICS" +
			where + " ORDER BY TABLE_SCHEMA, TABLE_NAME, INDEX_NAME, SEQ_IN_INDEX", s.route((*Table).addIndexPart)},
		{"TABLE_SCHEMA, TABLE_NAME, PARTITION_NAME, PARTITION_METHOD FROM information_schema.PARTITIONS" +
			where + " AND PARTITION_NAME IS NOT NULL ORDER BY PARTITION_ORDINAL_POSITION", s.route((*Table).addPartition)},
	} {
		rows, err := mysqltest.Query(ctx, q, "SELECT "+view.query)
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			view.add(r)
		}
	}
	slices.Sort(s.Databases)
	slices.SortFunc(s.Tables, func(a, b *Table) int {
		return cmp.Or(strings.Compare(a.DB, b.DB), strings.Compare(a.Name, b.Name))
	})
	return s, nil
}

func (s *State) addDatabase(r []sql.NullString) { s.Databases = append(s.Databases, r[0].String) }

func (s *State) addTable(r []sql.NullString) {
	s.Tables = append(s.Tables, &Table{DB: r[0].String, Name: r[1].String, Engine: r[2].String, Collation: r[3].String, Versioned: r[4].String != "BASE TABLE"})
}

// route passes the rest of a row to the table that its first two values name.
func (s *State) route(add func(*Table, []sql.NullString)) func([]sql.NullString) {
	return func(r []sql.NullString) {
		if t := s.Table(Key{r[0].String, r[1].String}); t != nil {
			add(t, r[2:])
		}
	}
}

func (t *Table) addColumn(r []sql.NullString) {
	t.Columns = append(t.Columns, Column{
		Name: r[0].String, DataType: r[1].String, ColumnType: r[2].String, Charset: r[3].String, Collation: r[4].String,
		Extra: r[5].String, Expression: r[6].String, Nullable: r[7].String == "YES", Default: r[8], SRS: r[9],
	})
}

func (t *Table) addIndexPart(r []sql.NullString) {
	if n := len(t.Indexes); n == 0 || t.Indexes[n-1].Name != r[0].String {
		t.Indexes = append(t.Indexes, Index{Name: r[0].String, Kind: r[1].String, Unique: r[2].String == "0"})
	}
	ix := &t.Indexes[len(t.Indexes)-1]
	ix.Columns = append(ix.Columns, r[3].String)
}

func (t *Table) addPartition(r []sql.NullString) {
	t.Partitions, t.Method = append(t.Partitions, r[0].String), r[1].String
}
