package verifytest

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"cdcd/internal/test/env/proxy"
)

// splitRows is the size of a transaction that exceeds the timeout set by startSplitting.
const splitRows = 60_000

// startSplitting restarts the daemon behind a slow link, so that it splits a large transaction.
// It returns a function that applies the runbook's advice to raise the timeout.
func (r *recovery) startSplitting() (raiseTimeout func()) {
	const timeout = "producer.override.transaction.timeout.ms"
	r.exec("CREATE TABLE bulk (id INT PRIMARY KEY, note TEXT)")
	r.publish()
	r.stop()
	r.markTime()
	slow := proxy.StartKafka(r.t, r.kafka.Brokers()...)
	r.Write("cdcd.yaml", strings.Replace(r.Read("cdcd.yaml"), r.kafka.Bootstrap(), slow.Brokers()[0], 1))
	r.reconfigure(map[string]string{"cdcd.transaction.oversize": "split", timeout: "1500", "producer.override.buffer.memory": "4194304"})
	r.start()
	slow.Broker(0).Delay(100 * time.Millisecond)
	return func() {
		slow.Heal()
		r.reconfigure(map[string]string{timeout: "60000"})
	}
}

// insertBulk returns a statement for MariaDB that inserts rows into the table bulk.
func insertBulk(rows int) string {
	return fmt.Sprintf("INSERT INTO bulk SELECT seq, REPEAT('x', 200) FROM seq_1_to_%d", rows)
}

// excludeSplitTable removes a table from the lists while part of its transaction is published.
func excludeSplitTable(r *recovery) {
	raiseTimeout := r.startSplitting()
	r.exec("BEGIN", insertBulk(splitRows), "INSERT INTO orders (id, v) VALUES (1, 1)", "COMMIT")
	r.changes = append(r.changes, "c 1 1")
	r.Until(time.Minute, "the first part is published", func() bool {
		records, _ := r.kafka.Read(r.t.Context(), r.topic(r.name, "bulk"))
		return len(records) > 0
	})
	r.Kill()
	r.props["table.include.list"] = r.db + `\.orders`
	raiseTimeout()
	r.write()
}

// rollBack runs a transaction that MariaDB logs although it is rolled back.
func (r *recovery) rollBack(rows int) {
	r.exec("BEGIN", "INSERT INTO orders (id, v) VALUES (1, 1)", insertBulk(rows), "CREATE TEMPORARY TABLE scratch (id INT)", "ROLLBACK", "DROP TEMPORARY TABLE scratch")
	r.write()
}

func rollBackSplit(r *recovery) {
	raiseTimeout := r.startSplitting()
	r.rollBack(splitRows)
	r.awaitError("rolled back after part of it was published")
	r.stop()
	raiseTimeout()
}

// replaceBranch moves to a replica that has an empty transaction instead of a prepared XA branch.
func replaceBranch(r *recovery) {
	primary, replica := r.server, r.copyServer()
	source, last, _ := strings.Cut(r.query("SELECT @@GLOBAL.gtid_executed")[0][0], ":1-")
	n, err := strconv.Atoi(last)
	check(r.t, err)
	replica.Exec(r.t, fmt.Sprintf("SET gtid_next = '%s:%d'", source, n+1), "BEGIN", "COMMIT", "SET gtid_next = AUTOMATIC")
	r.exec("XA START 'x'", "INSERT INTO orders (id, v) VALUES (1, 1)", "XA END 'x'", "XA PREPARE 'x'")
	replica.Follow(r.t, primary)
	r.publish()
	replica.CatchUp(r.t, primary)
	replica.Exec(r.t, "STOP REPLICA", "RESET REPLICA ALL")
	r.stop()
	r.exec("XA ROLLBACK 'x'") // releases the table's lock
	r.server = replica
	r.reconfigure(nil)
	r.write()
}
