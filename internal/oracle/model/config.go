package model

import (
	"fmt"
	"slices"
)

// Level is one of Kafka's two transaction protocols, numbered as in transaction.version.
type Level uint8

// The transaction protocol versions.
const (
	TV1 Level = 1 // the epoch changes only with the owner
	TV2 Level = 2 // every EndTxn bumps the epoch
)

// String returns the name that Kafka's documents use.
func (l Level) String() string { return fmt.Sprintf("TV%d", uint8(l)) }

// Order is the order of the steps of a takeover.
type Order uint8

// The possible orders of a takeover.
const (
	SessionLast Order = iota // Confirm, InitProducerID, read the state, Session
	ReadLast                 // Confirm, InitProducerID, Session, read the state
	ReadFirst                // Confirm, read the state, InitProducerID, Session: unsafe
)

// Comparison selects when an owner compares raft with Kafka, to detect data loss in Kafka or a
// writer unknown to raft. The connector halts if raft's mirror is ahead of the state record, or
// the record's session is ahead of raft's.
type Comparison uint8

// The ways to compare raft with Kafka.
const (
	NotCompared       Comparison = iota
	ComparedLate                 // query raft some time after reading the state
	ComparedConfirmed            // like ComparedLate, but an unconfirmed owner just stops
	ComparedEarly                // use the mirror from Confirm, and the newest session
	ComparedTooEarly             // use the mirror and the session from Confirm
)

// Change is a set of departures from the protocol.
type Change uint16

// The modelled departures from the protocol.
const (
	NoConfirm    Change = 1 << iota // InitProducerID is sent without asking raft
	NoSession                       // records are written without a Session in raft
	KeepBatch                       // after a rejected write, the owner takes over and resends it without reading the state
	RetryEnd                        // an unanswered EndTxn is resent, and its reply is trusted
	CutAnywhere                     // Kafka transactions end within source transactions, too
	Ahead                           // the state names the position one source transaction ahead
	StateOutside                    // the state record is written outside the transaction
	RaftLost                        // a fault: the raft cluster loses its disks and is rebuilt
)

// maxRecords bounds the source records, and maxOld the abandoned requests in flight.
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
	Strict  bool // raft rejects a Session older than the current placement
	Waive   Rule // a rule that may be broken
}

// Model is the protocol under one configuration.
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

// takeoverSteps returns the steps between idle and the first record.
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
		return p == confirm && c.has(NoConfirm) || p == session && c.has(NoSession)
	})
}
