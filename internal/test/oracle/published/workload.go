package published

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"strings"
)

// Orders with an id below activeOrders change at random. The others change only an unpublished
// column after their insert, so only a backfill can add them to a new topic.
const activeOrders, allOrders = 40, 120

// row holds published fields. The zero row stands for null.
type row struct {
	OrderID int    `json:"order_id"`
	Status  string `json:"status"`
	Version int    `json:"version"` // unique among all rows
}

// change is a committed row change.
type change struct {
	transaction   int
	source        string // "order" or "line"
	before, after row
}

// Workload changes the tables orders and order_lines. It is not safe for concurrent use.
type Workload struct {
	db       *sql.DB
	database string
	rng      *rand.Rand

	rows                 map[string]map[int]row // by source and order id
	history              []change
	version, transaction int
}

// Open creates the empty tables in an existing database. The connections of db must accept several
// statements in one query.
func Open(ctx context.Context, db *sql.DB, database string, seed uint64) (*Workload, error) {
	w := &Workload{db: db, database: database, rng: rand.New(rand.NewPCG(seed, 1)), rows: map[string]map[int]row{"order": {}, "line": {}}}
	_, err := db.ExecContext(ctx, fmt.Sprintf(
		"CREATE TABLE %s (id INT PRIMARY KEY, status VARCHAR(10) NOT NULL, version INT NOT NULL, views INT NOT NULL); CREATE TABLE %s LIKE %[1]s",
		w.table("order"), w.table("line")))
	return w, err
}

func (w *Workload) table(source string) string {
	if source == "line" {
		return w.database + ".order_lines"
	}
	return w.database + ".orders"
}

// Topics returns the topics of the entity, the stream and the added contract.
func (w *Workload) Topics() []string {
	return []string{w.database + ".orders.v1", w.database + ".events.v1", w.database + ".orders.v2"}
}

// Contracts returns the contracts that must be running before the first transaction, and one to
// add at any later time.
func (w *Workload) Contracts() (initial, added string) {
	const fields = "fields: [{name: order_id, type: int64, from: id}, {name: status, type: string}, {name: version, type: int32}]"
	entity := func(topic, hidden string) string {
		return fmt.Sprintf("topic: %s\nkey: [order_id]\ntable: %s\n%s\nwhere: status != '%s'\n", topic, w.table("order"), fields, hidden)
	}
	topics := w.Topics()
	source := func(name string) string {
		return fmt.Sprintf("  - {name: %s, table: %s, %s}\n", name, w.table(name), fields)
	}
	stream := fmt.Sprintf("topic: %s\nkey: [order_id]\ntables:\n", topics[1]) + source("order") + source("line")
	return entity(topics[0], "draft") + "backfill: false\n---\n" + stream + "backfill: false\n", entity(topics[2], "void")
}

// Commit runs one random transaction. The first one also inserts all orders. After an error, the
// expected records are unknown.
func (w *Workload) Commit(ctx context.Context) error {
	statements := []string{"BEGIN"}
	if w.transaction++; w.transaction == 1 {
		for id := range allOrders {
			statements = append(statements, w.changeRow("order", id))
		}
	}
	for range 1 + w.rng.IntN(5) {
		statements = append(statements, w.changeRow([]string{"order", "line"}[w.rng.IntN(2)], w.rng.IntN(activeOrders)))
	}
	statements = append(statements, fmt.Sprintf("UPDATE %s SET views = views + 1 WHERE id %% 10 = %d", w.table("order"), w.rng.IntN(10)), "COMMIT")
	_, err := w.db.ExecContext(ctx, strings.Join(statements, ";"))
	return err
}

// changeRow records a random change and returns its statement.
func (w *Workload) changeRow(source string, id int) (statement string) {
	w.version++
	rows, table := w.rows[source], w.table(source)
	before, after := rows[id], row{id, []string{"draft", "open", "paid", "void"}[w.rng.IntN(4)], w.version}
	switch {
	case before == row{}:
		statement = fmt.Sprintf("INSERT INTO %s VALUES (%d, '%s', %d, 0)", table, id, after.Status, after.Version)
	case w.rng.IntN(5) == 0:
		after, statement = row{}, fmt.Sprintf("DELETE FROM %s WHERE id = %d", table, id)
	default:
		if other := w.rng.IntN(activeOrders); rows[other] == (row{}) {
			after.OrderID = other
		}
		statement = fmt.Sprintf("UPDATE %s SET id = %d, status = '%s', version = %d WHERE id = %d", table, after.OrderID, after.Status, after.Version, id)
	}
	delete(rows, id)
	if after != (row{}) {
		rows[after.OrderID] = after
	}
	w.history = append(w.history, change{w.transaction, source, before, after})
	return statement
}
