package model

import "cmp"

// state holds everything that the rest of a run can depend on. It contains only small integers,
// so it can be compared and hashed directly.
type state struct {
	place     placement   // raft: the process that the connector is assigned to
	session   raftSession // raft: the most recently registered writer
	mirror    uint8       // raft: number of the last Kafka commit copied to raft
	txn       txn         // Kafka: the coordinator, and the open transaction
	done      committed   // Kafka: the committed records
	owners    [2]owner
	abandoned [maxOld]request // abandoned requests in flight
	broken    Rule
}

// placement is the raft leader's assignment of the connector: a process, and a generation that
// grows with each reassignment.
type placement struct{ owner, gen uint8 }

// raftSession is a process's registration in raft as the connector's writer.
type raftSession struct{ gen, id uint8 }

// record is a record of the state topic: commit number, session ID, assignment generation and
// source position. The real record has no generation; the model uses it to check that processes
// commit in the order in which raft assigned them the connector.
type record struct{ n, id, gen, pos uint8 }

// txn is the coordinator's view of the transactional id, and the records that
// are neither committed nor aborted.
type txn struct {
	epoch     uint8
	status    status
	dataNext  uint8 // next sequence number of the data partition in this epoch
	stateNext uint8

	count  uint8 // uncommitted data records that are in source order
	stray  uint8 // 1 + index of the first out-of-order record; 0 for none
	states uint8 // number of uncommitted records in the state topic
	state  record
}

// status is the Kafka coordinator's transaction state. The model merges Kafka's CompleteAbort
// state into Empty, because every request has the same effect in both states.
type status uint8

const (
	empty status = iota
	ongoing
	prepareCommit // decided, markers not yet written
	prepareAbort
	completeCommit
)

// committed summarizes the committed Kafka records: the number of data records, and the last
// record of the state topic. While all invariants hold, these two determine the contents of
// both topics.
type committed struct {
	count uint8
	last  record
}

// point is a process's current step in the protocol. The process is waiting for a reply in
// every step except "idle", "confirm", "read" and "compare".
type point uint8

const (
	idle point = iota
	confirm
	initialise
	read
	compare
	session
	join
	data
	stateRecord
	end
)

// owner is the in-memory state of a process that may run the connector.
type owner struct {
	at       point
	gen      uint8
	epoch    uint8
	id       uint8 // session ID
	n        uint8 // number of the last Kafka commit that the process knows of
	base     uint8 // source position of the last Kafka commit; only with KeepBatch
	pos      uint8 // next record to be written
	dataSeq  uint8
	stateSeq uint8
	// mirror is the number of the last Kafka commit copied to raft. The process reads it when
	// it confirms ownership.
	mirror      uint8
	seenSession uint8 // raft's newest session ID when ownership was confirmed
	keepBatch   uint8 // 1 while the process holds a rejected batch to resend
}

// request is a message to Kafka or raft.
type request struct {
	kind  kind
	epoch uint8
	seq   uint8
	// A produce request sets state.pos. An openSession request sets state.gen and state.id.
	state record
}

type kind uint8

const (
	none kind = iota
	initProducer
	openSession
	addPartitions
	produce
	produceState
	commit
	abort
)

// reply is the answer to a request.
type reply uint8

const (
	ok         reply = iota
	refused          // stale epoch or generation, or wrong transaction state
	concurrent       // CONCURRENT_TRANSACTIONS: no effect; retry
)

// Rule is an invariant that must hold in every state.
type Rule uint8

// The invariants of the protocol.
const (
	None         Rule = iota
	ExactlyOnce       // committed records are a prefix of the source, without duplicates
	Whole             // a committed Kafka transaction holds whole source transactions
	OneState          // a non-empty Kafka transaction stores exactly one position
	Position          // the stored position is the end of the committed records
	Chain             // each commit's number is the previous one plus one
	SessionOrder      // session IDs in the state topic never decrease
	RaftOrder         // processes commit to Kafka in the order of their assignments
	NoAlarm           // a raft/Kafka mismatch is reported only if data was lost
)

var ruleNames = [...]string{
	"nothing", "committed records are a prefix of the source, without duplicates",
	"a committed Kafka transaction holds whole source transactions", "a committed Kafka transaction holds one state record",
	"the last state's position is the end of the committed records", "N grows by one",
	"sessions never decrease along the committed states", "no owner commits after an owner of a later generation",
	"no owner reports a mismatch between raft and Kafka unless data was lost",
}

func (r Rule) String() string { return ruleNames[r] }

// firstEpoch is the initial producer epoch. renumberEpochs uses the values 0 and 1 for stale
// epochs.
const firstEpoch = 2

func initialState() state {
	return state{place: placement{gen: 1}, txn: txn{epoch: firstEpoch}}
}

func (o *owner) compare(p *owner) int {
	return cmp.Or(
		cmp.Compare(o.at, p.at), cmp.Compare(o.gen, p.gen), cmp.Compare(o.epoch, p.epoch), cmp.Compare(o.id, p.id),
		cmp.Compare(o.n, p.n), cmp.Compare(o.base, p.base), cmp.Compare(o.pos, p.pos),
		cmp.Compare(o.dataSeq, p.dataSeq), cmp.Compare(o.stateSeq, p.stateSeq), cmp.Compare(o.keepBatch, p.keepBatch), cmp.Compare(o.mirror, p.mirror), cmp.Compare(o.seenSession, p.seenSession),
	)
}

func (q request) compare(r request) int {
	return cmp.Or(
		cmp.Compare(q.kind, r.kind), cmp.Compare(q.epoch, r.epoch), cmp.Compare(q.seq, r.seq),
		cmp.Compare(q.state.n, r.state.n), cmp.Compare(q.state.id, r.state.id),
		cmp.Compare(q.state.gen, r.state.gen), cmp.Compare(q.state.pos, r.state.pos),
	)
}
