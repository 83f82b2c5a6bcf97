package checker

import (
	"fmt"
	"strings"
	"testing"
)

// Invariant names a property that the checker verifies.
type Invariant string

// The invariants that Run verifies.
const (
	Views     Invariant = "views"     // consumers and brokers agree with the transaction markers
	Loss      Invariant = "I1 loss"   // every committed row change is in Kafka
	Duplicate Invariant = "I2 double" // no row change is in Kafka twice
	Order     Invariant = "I3 order"  // each partition is in binlog order
	Atomicity Invariant = "I4 atomic" // source transactions are committed to Kafka whole
	Final     Invariant = "I5 final"  // replaying a topic yields the rows of its table
	Chain     Invariant = "I6 chain"  // stored positions are numbered in order and never regress
	// Session requires that records are committed together with their binlog position, and that
	// no node commits after another has taken the connector over.
	Session Invariant = "I7 session"
	Balance Invariant = "bank" // no transfer changes the sum of all account balances
)

// maxViolations is the maximum number of violations that a report lists for each invariant.
const maxViolations = 20

// Violation describes one failure of an invariant.
type Violation struct {
	Invariant Invariant
	Topic     string
	Partition int32
	Offset    int64  // -1 if no record is involved
	GTID      string // the source transaction, or ""
	Detail    string
}

// String returns the invariant, the location and the detail.
func (v Violation) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: ", v.Invariant)
	if v.Topic != "" {
		fmt.Fprintf(&b, "%s-%d at %d: ", v.Topic, v.Partition, v.Offset)
	}
	if v.GTID != "" {
		fmt.Fprintf(&b, "%s: ", v.GTID)
	}
	return b.String() + v.Detail
}

// Report holds the statistics and the violations of a check.
type Report struct {
	Records           int // committed records in data topics
	Snapshot          int // snapshot records among Records; they have no GTID
	LargeValues       int // references among Records, each compared with its stored value
	DeadLetters       int
	SourceGroups      int // source transactions that change captured tables
	SourceChanges     int
	RolledBack        int // rolled-back transactions that changed captured tables
	KafkaTransactions int // committed Kafka transactions
	Aborted           int // aborted Kafka transactions, counted once per partition
	Producers         int // pairs of producer id and epoch
	Sessions          int
	States            int // committed state records
	Batched           int // Pulsar messages that share their batch with another

	Violations []Violation       // at most 20 of each invariant
	Counts     map[Invariant]int // total number of violations of each invariant
	Unchecked  []string          // skipped checks, with the reasons
}

// OK reports whether no violation was found. It ignores Unchecked.
func (r *Report) OK() bool { return len(r.Violations) == 0 }

// Check reports every violation as a test error, and logs the summary.
func (r *Report) Check(t testing.TB) {
	t.Helper()
	t.Log(r.Summary())
	for _, u := range r.Unchecked {
		t.Log("not checked:", u)
	}
	for _, v := range r.Violations {
		t.Error(v)
	}
}

// Summary returns the statistics in one line.
func (r *Report) Summary() string {
	delivery := fmt.Sprintf("%d Kafka transactions, %d aborted segments, %d producers, %d state records", r.KafkaTransactions, r.Aborted, r.Producers, r.States)
	if r.Batched > 0 {
		delivery = fmt.Sprintf("%d batched Pulsar messages", r.Batched)
	}
	return fmt.Sprintf("%d records (%d of a snapshot) of %d source transactions with %d changes, %d rolled back; %s of %d sessions; violations: %v",
		r.Records, r.Snapshot, r.SourceGroups, r.SourceChanges, r.RolledBack, delivery, r.Sessions, r.Counts)
}

// violations counts all violations and keeps the first maxViolations of each invariant.
type violations struct {
	list   []Violation
	counts map[Invariant]int
}

func (v *violations) add(all ...Violation) {
	if v.counts == nil {
		v.counts = map[Invariant]int{}
	}
	for _, one := range all {
		if v.counts[one.Invariant]++; v.counts[one.Invariant] <= maxViolations {
			v.list = append(v.list, one)
		}
	}
}

// violationAt returns a violation at an offset of a partition.
func violationAt(i Invariant, p *partition, offset int64, gtid, detail string) Violation {
	return Violation{Invariant: i, Topic: p.topic, Partition: p.number, Offset: offset, GTID: gtid, Detail: detail}
}

// sourceViolation returns a violation that is not tied to a record.
func sourceViolation(i Invariant, gtid, detail string) Violation {
	return Violation{Invariant: i, Offset: -1, GTID: gtid, Detail: detail}
}
