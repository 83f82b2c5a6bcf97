package clustertest

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"cdcd/internal/test/env/s3test"
	"cdcd/internal/test/oracle/checker"
)

// featureTimeout limits each wait for a feature's effect.
const featureTimeout = 90 * time.Second

// featureContracts is a format string that takes the database.
const featureContracts = `topic: %[1]s.invoice.v1
table: %[1]s.invoice
key: [id]
backfill: false # a backfill would repeat the letters of poison rows
fields:
  - {name: id, type: int64}
  - {name: amount, type: int64, from: [amount, total]}
  - {name: paid, type: boolean}
  - {name: body, type: string}
---
topic: %[1]s.account.v1
table: %[1]s.account
key: [id]
fields: [{name: id, type: int64}, {name: balance, type: int64}]
---
topic: %[1]s.ledger.v1
table: %[1]s.ledger
key: [id]
fields: [{name: id, type: int64}, {name: clerk, type: int32}]
`

// features is the state of a rig whose connector uses the archive, contracts, dead letters and
// large values together.
type features struct {
	props    map[string]string
	binlog   binlogPurger
	invoices invoiceLoad
	from     string // a GTID set after which the contracts must publish every change
}

func (r *rig) letterTopic() string { return r.db + ".letters" }

func (r *rig) contractTopic(table string) string { return r.db + "." + table + ".v1" }

// addFeatures creates the table and the stores, but does not configure the connector.
func (r *rig) addFeatures() {
	r.t.Helper()
	r.server.Exec(r.t, "CREATE TABLE "+r.db+".invoice "+invoiceColumns)
	r.features = &features{
		props:    archiveProperties(r.db, s3test.Start(r.t).Bucket(r.t)),
		binlog:   binlogPurger{t: r.t, server: r.server, sql: r.sql},
		invoices: invoiceLoad{sql: r.sql, table: r.db + ".invoice"},
	}
	maps.Copy(r.features.props, map[string]string{
		"cdcd.archive.retention.ms": "60000", // bounds the archive of a long run
		"cdcd.contracts":            fmt.Sprintf(featureContracts, r.db),
		"cdcd.dead.letter.topic":    r.letterTopic(),
		"cdcd.large.values":         "store",
		"cdcd.large.store.url":      "file://" + r.t.TempDir(),

		"topic.creation.groups":                    "small",
		"topic.creation.small.include":             ".*invoice.*",
		"topic.creation.small.max.message.bytes":   fmt.Sprint(invoiceLimit),
		"topic.creation.small.min.insync.replicas": fmt.Sprint(max(1, len(r.kafka.Brokers())-1)),

		// The filter keeps every row, but divides by zero for a poison row. The contract rejects
		// that row too, because 2 is not a boolean.
		"transforms":                    "poison",
		"transforms.poison.type":        "io.debezium.transforms.Filter",
		"transforms.poison.language":    "jsr223.groovy",
		"transforms.poison.topic.regex": `.*(?<=\.)invoice`,
		"transforms.poison.condition":   "if (value.op == 'd') return true; def divisor = 2 - value.after.paid; 2 % divisor == 0",
	})
}

// enableFeatures configures the connector and starts the invoice load. The bank must be running
// until stop is called.
func (r *rig) enableFeatures(seed uint64) (stop func()) {
	t, f := r.t, r.features
	t.Helper()
	r.reconfigure(f.props)
	r.Until(featureTimeout, "the archive has a segment", func() bool { return r.View().Connectors[r.db].Source.Archive.Segments > 0 })
	f.from, f.invoices.rng = r.executedGTIDs(), rand.New(rand.NewPCG(seed, 1))
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		if err := f.invoices.run(ctx); err != nil {
			t.Errorf("invoice load: %v", err)
		}
	})
	t.Cleanup(wg.Wait)
	return func() { cancel(); wg.Wait() }
}

// reconfigure changes properties, and waits until the restarted connector has published a change.
func (r *rig) reconfigure(changes map[string]string) {
	r.t.Helper()
	var session uint64
	r.Until(featureTimeout, "the connector has a session", func() bool { session = r.View().Connectors[r.db].Session; return session > 0 })
	r.setProperties(r.Leader(), r.db, changes, http.StatusOK)
	r.Until(featureTimeout, "the connector has restarted", func() bool { return r.View().Connectors[r.db].Session > session })
	r.awaitNextTransaction()
}

func (r *rig) awaitNextTransaction() {
	r.t.Helper()
	id := r.bank.Upcoming()
	r.Until(featureTimeout, "a new transaction has arrived", func() bool { return r.arrived(id) })
}

func (r *rig) executedGTIDs() (gtids string) {
	r.t.Helper()
	if err := r.sql.QueryRowContext(r.t.Context(), "SELECT @@gtid_executed").Scan(&gtids); err != nil {
		r.t.Fatal(err)
	}
	return gtids
}

// purgeUnreadBinlog disconnects Kafka for a whole invoice cycle, purges the binlog once it is
// archived, and kills the owner to discard its buffers. It returns the node that then reads the
// archive.
func (r *rig) purgeUnreadBinlog() (reader *Node) {
	r.t.Helper()
	f := r.features
	for _, n := range r.Nodes {
		n.Kafka.Cut()
	}
	end := f.invoices.steps.Load() + invoiceCycle
	r.Until(featureTimeout, "an invoice cycle is written", func() bool { return f.invoices.steps.Load() > end })
	r.server.Exec(r.t, "FLUSH BINARY LOGS")
	file := f.binlog.currentFile()
	var owner *Node
	r.Until(featureTimeout, "the archive reaches "+file, func() bool {
		p := r.View().Connectors[r.db]
		owner = r.nodeByID(p.Node)
		return owner != nil && p.Source.Archive.File >= file
	})
	owner.Kill()
	f.binlog.purgeTo(file)
	before := map[*Node]int{}
	for _, n := range r.Nodes {
		before[n] = archiveReads(n)
	}
	r.Heal()
	owner.Start()
	r.Until(featureTimeout, "the connector reads the archive", func() bool {
		passed := strings.HasPrefix(r.View().Connectors[r.db].Position, file+":")
		for n, reads := range before {
			if archiveReads(n) > reads {
				reader = n
			}
		}
		return reader != nil || passed
	})
	if reader == nil { // during a move of the connector, another node had buffered the purged changes
		return r.purgeUnreadBinlog()
	}
	return reader
}

// archiveReads counts how often a node found its position purged and read the archive instead.
func archiveReads(n *Node) int {
	return strings.Count(n.Log.String(), "reading from the binlog archive")
}

// checkFeatures compares the contracts with the binlog, and requires that every feature was used.
// changes is the report on the change topics.
func (r *rig) checkFeatures(changes *checker.Report) {
	r.t.Helper()
	c := r.checkerConfig()
	c.From, c.Bank = r.features.from, map[string]string{r.contractTopic("account"): "balance"}
	for i := range c.Tables {
		table := &c.Tables[i]
		table.Topic = ""
		if slices.Contains([]string{"invoice", "account", "ledger"}, table.Name) {
			table.Topic, table.Contract = r.contractTopic(table.Name), true
		}
	}
	contracts, err := checker.Run(r.t.Context(), c)
	if err != nil {
		r.t.Fatal(err)
	}
	contracts.Check(r.t)
	reads := 0
	for _, n := range r.Nodes {
		reads += archiveReads(n)
	}
	counts := map[string]int{
		"archive: purged binlog files":   len(c.Purged),
		"archive: reads after a purge":   reads,
		"contracts: streamed records":    contracts.Records - contracts.Snapshot,
		"contracts: DDL statements":      int(r.features.invoices.altered.Load()),
		"dead letters: of change topics": changes.DeadLetters,
		"dead letters: of contracts":     contracts.DeadLetters,
		"large values: in change topics": changes.LargeValues,
		"large values: in contracts":     contracts.LargeValues,
	}
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		r.t.Logf("%-32s %8d", name, counts[name])
		if counts[name] == 0 {
			r.t.Errorf("%s: want at least one", name)
		}
	}
}
