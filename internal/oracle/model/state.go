package model

import "cmp"

// state holds everything that the rest of a run can depend on. It contains only small integers,
// so it can be compared and hashed directly.
type state struct {
	place     placement   // raft: the connector's placement
	session   raftSession // raft: the newest Session
	mirror    uint8       // raft: the last mirrored N
	txn       txn         // Kafka: the coordinator, and the open transaction
	done      committed   // Kafka: the committed records
	owners    [2]owner
	abandoned [maxOld]request // abandoned requests in flight
	broken    Rule
}

// placement is the owner and generation that the leader assigned.
type placement struct{ owner, gen uint8 }

// raftSession is a session that was opened in raft.
type raftSession struct{ gen, id uint8 }

// record is a state record. The real record has no gen; the model uses it to check that
// sessions follow the order of raft's generations.
type record struct{ n, id, gen, pos uint8 }

// txn is the coordinator's view of the transactional id, and the records that
// are neither committed nor aborted.
type txn struct {
	epoch     uint8
	status    status
	dataNext  uint8 // next sequence number in this epoch
	stateNext uint8

	count  uint8 // records that correctly extend the committed prefix
	stray  uint8 // 1 + the first out-of-order record; 0 for none
	states uint8 // number of state records; state is the last
	state  record
}

// status is the state of the transaction. CompleteAbort is represented as empty, because every
// request has the same effect in both.
type status uint8

const (
	empty status = iota
	ongoing
	prepareCommit // decided, markers not yet written
	prepareAbort
	completeCommit
)

// committed summarizes the committed log. While no rule is broken, it contains the first count
// source records and the states 1 to last.n.
type committed struct {
	count uint8
	last  record
}

// point is an owner's current protocol step. At initialise, at session, and from join onwards,
// the owner is waiting for a reply.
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
	at          point
	gen         uint8
	epoch       uint8
	id          uint8 // session ID
	n           uint8 // N of the last known committed state
	base        uint8 // position of that state; kept with KeepBatch only
	pos         uint8 // next record to be written
	dataSeq     uint8
	stateSeq    uint8
	mirror      uint8 // raft's mirror at the time of Confirm
	seenSession uint8 // the newest session at the time of Confirm
	keepBatch   uint8 // 1 during a takeover that keeps the batch
}

// request is a message to Kafka or raft.
type request struct {
	kind  kind
	epoch uint8
	seq   uint8
	state record // produce uses pos; openSession uses gen and id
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
	OneState          // a non-empty committed transaction holds one state record
	Position          // the last state's position is the end of the committed records
	Chain             // N grows by one
	SessionOrder      // sessions never decrease along the committed states
	RaftOrder         // generations never decrease along the committed states
	NoAlarm           // no owner reports a raft/Kafka mismatch unless data was lost
)

var ruleNames = [...]string{
	"nothing", "committed records are a prefix of the source, without duplicates",
	"a committed Kafka transaction holds whole source transactions", "a committed Kafka transaction holds one state record",
	"the last state's position is the end of the committed records", "N grows by one",
	"sessions never decrease along the committed states", "no owner commits after an owner of a later generation",
	"no owner reports a mismatch between raft and Kafka unless data was lost",
}

func (r Rule) String() string { return ruleNames[r] }

// firstEpoch is the initial epoch. It leaves room for two older epochs.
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
