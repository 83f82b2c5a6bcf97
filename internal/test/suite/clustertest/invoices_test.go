package clustertest

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/go-sql-driver/mysql"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/oracle/checker"
)

const (
	invoiceColumns = "(id INT PRIMARY KEY, amount INT NOT NULL, paid TINYINT NOT NULL, body MEDIUMTEXT NOT NULL)"
	// invoiceLimit is max.message.bytes of the table's topics.
	invoiceLimit = 64 << 10
	// invoiceCycle is the number of steps that includes poison rows, large values and DDL.
	invoiceCycle = 20
)

// invoiceLoad writes poison rows, oversized values and DDL between ordinary changes. The checker
// reads the expected records from the binlog, so a step's outcome need not be known.
type invoiceLoad struct {
	sql   *sql.DB
	table string
	rng   *rand.Rand

	steps, altered atomic.Int64
	pauseDDL       atomic.Bool
}

// run writes until ctx ends. An unavailable server is not an error.
func (l *invoiceLoad) run(ctx context.Context) error {
	for range wait.Ticks(ctx, 100*time.Millisecond) {
		var refused *mysql.MySQLError
		const shutdown, interrupted = 1053, 1317
		if err := l.step(context.WithoutCancel(ctx)); errors.As(err, &refused) && refused.Number != shutdown && refused.Number != interrupted {
			return err
		}
	}
	return nil
}

func (l *invoiceLoad) step(ctx context.Context) error {
	columns, err := mysqltest.Query(ctx, l.sql, "SHOW COLUMNS FROM "+l.table)
	if err != nil {
		return err
	}
	exists := func(name string) bool {
		return slices.ContainsFunc(columns, func(c []sql.NullString) bool { return c[0].String == name })
	}
	amount, renamed := "amount", "total"
	if exists(renamed) {
		amount, renamed = renamed, amount
	}
	n := l.steps.Add(1)
	if n%10 != 0 || l.pauseDDL.Load() {
		_, err = l.sql.ExecContext(ctx, l.writeStatement(n, amount))
		return err
	}
	alter := "ADD extra DOUBLE DEFAULT 0.5 FIRST"
	switch {
	case l.rng.IntN(2) == 0:
		alter = "RENAME COLUMN " + amount + " TO " + renamed
	case exists("extra"):
		alter = "DROP extra"
	}
	if _, err = l.sql.ExecContext(ctx, "ALTER TABLE "+l.table+" "+alter); err == nil {
		l.altered.Add(1)
	}
	return err
}

// writeStatement returns the statement of step n. A poison row has paid=2, and lies between two
// valid rows.
func (l *invoiceLoad) writeStatement(n int64, amountColumn string) string {
	id, body, poison := l.rng.IntN(20), "small", ""
	switch n % invoiceCycle {
	case 1:
		body = oversizedText(l.rng)
		fallthrough
	case 8, 15:
		poison = fmt.Sprintf(`(%d,0,2,'%s{"id":%[1]d}'),`, -n, checker.PoisonPrefix)
	case 4, 12, 18:
		return fmt.Sprintf("DELETE FROM %s WHERE id=%d", l.table, id)
	}
	return fmt.Sprintf("REPLACE INTO %s (id,%s,paid,body) VALUES (%d,%d,0,'%s'),%s(%d,%[4]d,1,'') /*requestId='step-%[4]d'*/",
		l.table, amountColumn, id, n, body, poison, id+1)
}

// oversizedText returns a string that exceeds invoiceLimit even after compression.
func oversizedText(rng *rand.Rand) string {
	var text strings.Builder
	for range invoiceLimit / 7 {
		fmt.Fprintf(&text, "%x", rng.Uint64())
	}
	return text.String()
}
