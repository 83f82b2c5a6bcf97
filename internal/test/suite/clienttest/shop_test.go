package clienttest

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// shop is the source database.
type shop struct {
	server *mysqltest.Server
	name   string
	conn   *sql.Conn
	// ops has, for each table, the op of each event in order.
	ops map[string][]string
}

// connectShop returns an empty database.
func connectShop(t *testing.T, server *mysqltest.Server) *shop {
	t.Helper()
	s := &shop{server: server, name: server.Database(t), ops: map[string][]string{}}
	var err error
	s.conn, err = server.DB(t).Conn(t.Context())
	check(t, err)
	t.Cleanup(func() { s.conn.Close() })
	s.query(t, "USE "+s.name)
	return s
}

func newShop(t *testing.T, server *mysqltest.Server) *shop {
	t.Helper()
	s := connectShop(t, server)
	s.query(t,
		"CREATE TABLE orders (id BIGINT PRIMARY KEY, customer VARCHAR(50) DEFAULT 'guest', status VARCHAR(9), amount DECIMAL(30,2) DEFAULT -1.5) CHARSET utf8mb4",
		"CREATE TABLE stock (id INT, site VARCHAR(9), quantity INT, PRIMARY KEY (id, site)) CHARSET utf8mb4",
		"INSERT INTO orders VALUES (1, 'Ada', 'new', 1), (2, NULL, 'new', 0), (70, NULL, 'new', 0), (9007199254740993, 'Zoë 🙂', 'new', -1234567890123456789012345678.90)",
		"INSERT INTO stock VALUES (1, 'Köln', 1), (99, 'Köln', 2)")
	if server.Flavor == mysqltest.MySQL {
		s.query(t, "SET binlog_rows_query_log_events = ON")
	}
	return s
}

// query returns sorted rows, as a scenario's query step does.
func (s *shop) query(t *testing.T, statements ...string) []string {
	t.Helper()
	rows, err := mysqltest.Ask(t.Context(), s.conn, statements...)
	check(t, err)
	lines := []string{}
	for _, row := range rows {
		var values []string
		for _, v := range row {
			values = append(values, v.String)
		}
		lines = append(lines, strings.Join(values, "|"))
	}
	slices.Sort(lines)
	return lines
}

// change runs a statement. op has the events of each row: "dc" for a changed key.
func (s *shop) change(t *testing.T, table, op, format string, args ...any) {
	t.Helper()
	result, err := s.conn.ExecContext(t.Context(), fmt.Sprintf(format, args...))
	check(t, err)
	n, err := result.RowsAffected()
	check(t, err)
	s.ops[table] = append(s.ops[table], slices.Repeat(strings.Split(op, ""), int(n))...)
}

// work begins with an order that is deleted for good, and ends with the only paid one.
func (s *shop) work(t *testing.T, rng *rand.Rand) {
	t.Helper()
	s.change(t, "orders", "c", "INSERT INTO orders VALUES (50, 'gone', 'new', 1)")
	s.change(t, "orders", "d", "DELETE FROM orders WHERE id = 50")
	for i := range 16 {
		if i == 10 {
			// The key's schema changes, and with it the bytes and the partition of each key.
			s.query(t, "TRUNCATE stock", "ALTER TABLE stock MODIFY id BIGINT")
		}
		s.query(t, "BEGIN")
		s.change(t, "orders", "c", "INSERT IGNORE INTO orders VALUES (%d, 'c%d', 'new', %[2]d.25)", rng.IntN(8), i)
		s.change(t, "orders", "u", "UPDATE orders SET amount = amount - 7.01 WHERE id IN (%d, %d)", rng.IntN(8), rng.IntN(8))
		s.change(t, "stock", "c", "INSERT IGNORE INTO stock VALUES (%d, 'Köln', %d)", rng.IntN(8), i)
		table := []string{"orders", "stock"}[i%2]
		s.change(t, table, "dc", "UPDATE IGNORE %s SET id = %d WHERE id = %d", table, rng.IntN(12), rng.IntN(8))
		s.change(t, table, "d", "DELETE FROM %s WHERE id = %d", table, rng.IntN(8))
		s.query(t, "COMMIT")
	}
	s.change(t, "orders", "c", "/*requestId='r-42'*/ INSERT INTO orders VALUES (60, 'Bo', 'paid', 5)")
}
