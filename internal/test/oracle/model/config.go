package model

import (
	"fmt"
	"slices"
)

// Level is one of Kafka's two transaction protocols, numbered as in transaction.version.
type Level uint8

// The transaction protocol versions.
const (
	TV1 Level = 1 // the producer epoch stays the same across commits
	TV2 Level = 2 // every EndTxn bumps the epoch
)

// String returns the name that Kafka's documents use.
func (l Level) String() string { return fmt.Sprintf("TV%d", uint8(l)) }

// Order is the order of the steps in which a process takes a connector over.
type Order uint8

// The possible orders of the takeover steps. To "register in raft" is to become the connector's
// new writer.
const (
	SessionLast Order = iota // InitProducerID, read the position, register in raft
	ReadLast                 // InitProducerID, register in raft, read the position
	ReadFirst                // unsafe: read the position before InitProducerID
)

// Comparison selects when a connector's new owner compares raft with the state topic. The
// connector halts on either of two mismatches:
//   - Raft has a newer position than Kafka, so Kafka lost data.
//   - Kafka has a higher session ID than raft, so a writer is unknown to raft.
type Comparison uint8

// The points at which a new owner can compare raft with the state topic.
const (
	NotCompared  Comparison = iota
	ComparedLate            // query raft some time after reading the state topic
	// ComparedConfirmed queries raft after reading the state topic, like ComparedLate. A
	// process reports a mismatch only if it still owns the connector; otherwise it just stops.
	ComparedConfirmed
	// ComparedEarly reads raft's copy of the position before InitProducerID, and raft's newest
	// session ID after reading the state topic.
	ComparedEarly
	// ComparedTooEarly reads both the position and the newest session ID from raft before
	// InitProducerID.
	ComparedTooEarly
)

// Change is a bit set of deliberate deviations from cdcd's takeover and commit protocol, used
// to test which steps are necessary.
type Change uint16

// Each constant removes or alters one step of the takeover and commit protocol.
const (
	NoConfirm Change = 1 << iota // InitProducerID is sent without confirming ownership in raft
	NoSession                    // a process writes without registering in raft as the writer
	// KeepBatch makes a process whose write was rejected reinitialise its producer and resend
	// the batch, without reading the committed position first.
	KeepBatch
	RetryEnd     // an unanswered EndTxn is resent, and its reply is trusted
	CutAnywhere  // a Kafka transaction may end inside a source transaction
	Ahead        // the stored position is one source transaction too far
	StateOutside // the position is written outside the Kafka transaction
	RaftLost     // a fault: the raft cluster loses its disks and is rebuilt
)

// maxRecords limits the number of source records. maxOld limits the number of requests that are
// still in flight after their client has given up on them.
const (
	maxRecords = 8
	maxOld     = 3
)

// Config selects the protocol variant and the bounds to check. The numbers of crashes, pauses,
// takeovers, moves and transaction timeouts are unbounded.
type Config struct {
	Level   Level
	Order   Order
	Changes Change
	Source  []int // record count of each source transaction
	Old     int   // maximum number of abandoned requests in flight
	Compare Comparison
	// Strict makes raft reject the old owner's registration as soon as the connector is
	// reassigned. Without Strict, raft rejects it only after the new owner has registered.
	Strict bool
	Waive  Rule // an invariant whose violations are ignored
}

// Model is cdcd's takeover and commit protocol under one configuration, ready for model
// checking.
type Model struct {
	Config
	total uint8                // number of source records
	whole [maxRecords + 1]bool // whole[n]: a source transaction ends after n records
	steps []point              // the steps of a takeover
}

// New prepares a model. It panics if the configuration is out of bounds.
func New(c Config) *Model {
	m := &Model{Config: c, steps: c.takeoverSteps()}
	total := 0
	m.whole[0] = true
	for _, n := range c.Source {
		total += n
		m.whole[total] = true
	}
	if c.Old > maxOld {
		panic(fmt.Sprintf("model: Old is %d, but the maximum is %d", c.Old, maxOld))
	}
	m.total = uint8(total)
	return m
}

func (c Config) has(x Change) bool { return c.Changes&x != 0 }

// takeoverSteps returns, in order, the steps that an idle process must complete before it
// writes its first record.
func (c Config) takeoverSteps() []point {
	steps := map[Order][]point{
		SessionLast: {confirm, initialise, read, session},
		ReadLast:    {confirm, initialise, session, read},
		ReadFirst:   {confirm, read, initialise, session},
	}[c.Order]
	if c.Compare == ComparedLate || c.Compare == ComparedConfirmed {
		steps = slices.Insert(steps, slices.Index(steps, read)+1, compare)
	}
	return slices.DeleteFunc(steps, func(p point) bool {
		return (p == confirm && c.has(NoConfirm)) || (p == session && c.has(NoSession))
	})
}
