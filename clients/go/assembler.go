package cdcd

import (
	"container/list"
	"maps"
	"slices"
	"time"
)

// Transaction holds the changes of one source database transaction, in their original order.
type Transaction struct {
	ID       string
	Changes  []Change
	Complete bool // false if the assembler stopped waiting for the remaining changes
}

// TopicPartition identifies a Kafka partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Assembler buffers the changes of one connector until all changes of their source transaction
// have arrived. It is not safe for concurrent use.
//
// The connector needs cdcd.event.headers and provide.transaction.metadata, and one consumer must
// read all partitions of the table and transaction topics. Create a new Assembler after a seek or
// rebalance, because the old one would discard the records as duplicates.
//
// Transactions may overtake each other; a Ledger keeps each row correct. Snapshot rows, truncates
// and the changes of contracts are returned individually, even if repeated. A delete and its
// tombstone are one change. The limit counts records, regardless of their size.
//
// Restarts, duplicates beyond the limit, filtering transforms and XA transactions, which have no
// END, produce incomplete transactions. Apply them anyway, and call Expire even while no records
// arrive.
type Assembler struct {
	limit, held int
	tables      []string
	pending     map[string]*pending
	byAge       list.List // the incomplete transactions (*pending), oldest first
	seen        map[identity]bool
	seenByAge   []identity
}

type pending struct {
	id      string
	since   time.Time
	changes map[int64]Change // the changes received, by position in the transaction
	records []Record
	// expected is the number of changes according to the transaction's END record, or 0 until
	// that record arrives.
	expected int64
	element  *list.Element
}

func (p *pending) isComplete() bool { return int64(len(p.changes)) == p.expected }

// identity is the key for detecting duplicate records. A change that cdcd published again with
// a new cdcd.revision header is not a duplicate, because the [Ledger] must record the new
// revision.
type identity struct {
	transaction string
	order       int64 // position in the transaction; -1 for the END record
	version     int64 // Change.Revision, or the END record's Kafka offset
}

// NewAssembler returns an Assembler that buffers at most limit records. The Assembler also
// detects duplicates among the same number of recent records. NewAssembler panics if limit < 1.
//
// List the tables that you consume as "database.table". If you list none, the Assembler expects
// changes from all tables.
func NewAssembler(limit int, tables ...string) *Assembler {
	if limit < 1 {
		panic("cdcd: the assembler's limit must be positive")
	}
	return &Assembler{limit: limit, tables: slices.Clone(tables), pending: map[string]*pending{}, seen: map[identity]bool{}}
}

// AddChange buffers c, and returns its transaction if that is now complete. Otherwise, if the
// buffer exceeds its record limit, it returns the oldest transaction, with Complete set to
// false.
func (a *Assembler) AddChange(c Change) ([]Transaction, error) {
	if c.Transaction == "" {
		return []Transaction{{Changes: []Change{c}, Complete: true}}, nil
	}
	if table := asString(c.Source["db"]) + "." + asString(c.Source["table"]); c.Source != nil && !a.consumesTable(table) {
		return nil, c.Record.errorf("table %s is not among the tables passed to NewAssembler", table)
	}
	order := 2 * c.Seq
	if c.Op != Delete {
		// A primary key update produces a delete and a create with the same Seq. Sort the
		// delete first.
		order++
	}
	if a.isDuplicate(identity{c.Transaction, order, c.Revision}) {
		return nil, nil
	}
	p := a.holdRecord(c.Transaction, c.Record)
	if old, ok := p.changes[order]; !ok || old.Revision < c.Revision {
		p.changes[order] = c
	}
	return a.releaseReady(p), nil
}

// AddBoundary processes a BEGIN or END record from the transaction topic. An END record
// specifies how many changes to wait for. Like [Assembler.AddChange], AddBoundary returns any
// transaction that is now complete or no longer fits in the buffer.
func (a *Assembler) AddBoundary(b Boundary) []Transaction {
	var expected int64
	for table, n := range b.Counts {
		if a.consumesTable(table) {
			expected += n
		}
	}
	if expected == 0 || a.isDuplicate(identity{b.Transaction, -1, b.Record.Offset}) {
		return nil
	}
	p := a.holdRecord(b.Transaction, b.Record)
	p.expected = expected
	return a.releaseReady(p)
}

// Expire removes and returns the incomplete transactions that have been buffered for at least
// the given duration.
func (a *Assembler) Expire(age time.Duration) []Transaction {
	var overdue []Transaction
	for len(a.pending) > 0 && time.Since(a.oldestPending().since) >= age {
		overdue = append(overdue, a.releasePending(a.oldestPending())...)
	}
	return overdue
}

// HeldOffsets returns the earliest [Record.ResumeOffset] of each partition's buffered records.
// Do not commit a larger offset, or the buffered records would be lost in a restart.
func (a *Assembler) HeldOffsets() map[TopicPartition]int64 {
	offsets := map[TopicPartition]int64{}
	for _, p := range a.pending {
		for _, r := range p.records {
			partition := TopicPartition{r.Topic, r.Partition}
			if first, ok := offsets[partition]; !ok || r.ResumeOffset() < first {
				offsets[partition] = r.ResumeOffset()
			}
		}
	}
	return offsets
}

func (a *Assembler) consumesTable(table string) bool {
	return len(a.tables) == 0 || slices.Contains(a.tables, table)
}

func (a *Assembler) isDuplicate(id identity) bool {
	if a.seen[id] {
		return true
	}
	a.seen[id], a.seenByAge = true, append(a.seenByAge, id)
	if len(a.seen) > a.limit {
		delete(a.seen, a.seenByAge[0])
		a.seenByAge = a.seenByAge[1:]
	}
	return false
}

func (a *Assembler) holdRecord(id string, r Record) *pending {
	p := a.pending[id]
	if p == nil {
		p = &pending{id: id, since: time.Now(), changes: map[int64]Change{}}
		a.pending[id], p.element = p, a.byAge.PushBack(p)
	}
	p.records = append(p.records, r)
	a.held++
	return p
}

func (a *Assembler) oldestPending() *pending { return a.byAge.Front().Value.(*pending) }

func (a *Assembler) releaseReady(p *pending) []Transaction {
	switch {
	case p.isComplete():
		return a.releasePending(p)
	case a.held > a.limit:
		return a.releasePending(a.oldestPending())
	}
	return nil
}

func (a *Assembler) releasePending(p *pending) []Transaction {
	delete(a.pending, p.id)
	a.byAge.Remove(p.element)
	a.held -= len(p.records)
	if len(p.changes) == 0 {
		return nil
	}
	t := Transaction{ID: p.id, Complete: p.isComplete()}
	for _, order := range slices.Sorted(maps.Keys(p.changes)) {
		t.Changes = append(t.Changes, p.changes[order])
	}
	return []Transaction{t}
}
