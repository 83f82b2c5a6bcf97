package bank

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// ddlWorker continually creates, alters and drops tables, and writes to the table "drift" in
// between. It queries the current schema before each statement, so it need not know whether the
// previous one succeeded.
type ddlWorker struct {
	*Bank
	rng *rand.Rand
}

func (s *ddlWorker) run(ctx context.Context) error {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for ctx.Err() == nil {
		if err := s.step(context.WithoutCancel(ctx)); err != nil {
			return fmt.Errorf("DDL worker: %w", err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// step executes one random statement. An unavailable server is not an error.
func (s *ddlWorker) step(ctx context.Context) error {
	columns, err := s.queryNames(ctx, "COLUMN_NAME", "COLUMNS", s.db, "drift")
	if err != nil {
		_, err = classifyOutcome(err)
		return err
	}
	stmt, ddl := s.writeStatement(columns), false
	switch s.rng.IntN(8) {
	case 0:
		stmt, ddl = s.alterStatement(columns), true
	case 1:
		if stmt, err = s.sideTableStatement(ctx); err != nil {
			_, err = classifyOutcome(err)
			return err
		}
		ddl = true
	}
	state, err := classifyOutcome(s.exec(ctx, stmt))
	if ddl && state == outcomeCommitted {
		s.altered.Add(1)
	}
	return err
}

// queryNames returns sorted column or table names from information_schema.
func (s *ddlWorker) queryNames(ctx context.Context, column, table, database, pattern string) ([]string, error) {
	query := fmt.Sprintf("SELECT %s FROM information_schema.%s WHERE TABLE_SCHEMA='%s' AND TABLE_NAME LIKE '%s'", column, table, database, pattern)
	rows, err := mysqltest.Query(ctx, s.sql, query)
	var names []string
	for _, row := range rows {
		names = append(names, row[0].String)
	}
	slices.Sort(names)
	return names, err
}

// addedColumns returns the columns that ALTER TABLE has added to the table "drift". Their names
// start with i_ (integer) or s_ (string).
func addedColumns(columns []string) []string {
	return slices.DeleteFunc(slices.Clone(columns), func(name string) bool { return !strings.Contains(name, "_") })
}

// alterStatement returns a statement that adds a column to the table "drift", or drops or
// renames a column that was added earlier.
func (s *ddlWorker) alterStatement(columns []string) string {
	more, table := addedColumns(columns), "ALTER TABLE "+s.db+".drift "
	name := func(kind string) string { return fmt.Sprintf("%s_%d", kind, s.rng.IntN(1e6)) }
	if len(more) == 0 || (len(more) < 6 && s.rng.IntN(2) == 0) {
		place := []string{"", " FIRST", " AFTER n"}[s.rng.IntN(3)]
		if s.rng.IntN(2) == 0 {
			return table + "ADD COLUMN " + name("i") + " BIGINT DEFAULT 7" + place
		}
		return table + "ADD COLUMN " + name("s") + " VARCHAR(50) NOT NULL DEFAULT 'seven'" + place
	}
	one := more[s.rng.IntN(len(more))]
	if s.rng.IntN(2) == 0 {
		// Without a rebuild, MariaDB counts dropped columns toward the row size limit.
		return table + "DROP COLUMN " + one + " /*M!, FORCE */"
	}
	return table + "RENAME COLUMN " + one + " TO " + name(one[:1])
}

// writeStatement returns a statement that replaces or deletes a row of the table "drift".
func (s *ddlWorker) writeStatement(columns []string) string {
	id := s.rng.IntN(50)
	if s.rng.IntN(5) == 0 {
		return fmt.Sprintf("DELETE FROM %s.drift WHERE id=%d", s.db, id)
	}
	stmt := []string{fmt.Sprintf("REPLACE INTO %s.drift SET id=%d, n=%d, note='%s'", s.db, id, s.rng.IntN(1e9), strings.Repeat("d", s.rng.IntN(60)))}
	for _, name := range addedColumns(columns) {
		if s.rng.IntN(3) > 0 {
			stmt = append(stmt, fmt.Sprintf("%s=%d", name, s.rng.IntN(1e6)))
		}
	}
	return strings.Join(stmt, ", ")
}

// sideTableStatement returns SQL that drops an uncaptured table, or creates one with a single
// row.
func (s *ddlWorker) sideTableStatement(ctx context.Context) (string, error) {
	tables, err := s.queryNames(ctx, "TABLE_NAME", "TABLES", s.Beside, "side%")
	if err != nil {
		return "", err
	}
	if len(tables) > 3 {
		return fmt.Sprintf("DROP TABLE %s.%s", s.Beside, tables[s.rng.IntN(len(tables))]), nil
	}
	name := fmt.Sprintf("%s.side%d", s.Beside, s.rng.IntN(1e6))
	return fmt.Sprintf("CREATE TABLE %s (id INT PRIMARY KEY, note TEXT); INSERT INTO %[1]s VALUES (1,'beside')", name), nil
}
