package cdcd

import (
	"container/list"
	"maps"
	"slices"
	"time"
)

// Transaction holds changes in the source's order.
type Transaction struct {
	ID       string
	Changes  []Change
	Complete bool // false if the assembler stopped waiting for the remaining changes
}

// TopicPartition names a partition.
type TopicPartition struct {
	Topic     string
	Partition int32
}

// Assembler holds changes of one connector until their transaction is complete. It is not
// safe for concurrent use.
type Assembler struct {
	limit, held int
	tables      []string
	pending     map[string]*pending
	byAge       list.List // *pending values, oldest first
	seen        map[identity]bool
	seenByAge   []identity
}

type pending struct {
	id       string
	since    time.Time
	changes  map[int64]Change // keyed by order within the transaction
	records  []Record
	expected int64 // the change count from END, or 0 until END arrives
	element  *list.Element
}

func (p *pending) isComplete() bool { return int64(len(p.changes)) == p.expected }

// identity is the key for detecting duplicates. A change that cdcd wrote again with a new
// revision is not a duplicate, because it must reach the ledger.
type identity struct {
	transaction string
	order       int64 // -1 for END
	version     int64 // the revision of a change, or the offset of END
}

// NewAssembler returns an assembler that holds at most limit records, and recognizes
// duplicates among the last limit records. tables lists the "database.table" names that you
// consume; none means all. It panics unless limit is positive.
func NewAssembler(limit int, tables ...string) *Assembler {
	if limit < 1 {
		panic("cdcd: the assembler's limit must be positive")
	}
	return &Assembler{limit: limit, tables: slices.Clone(tables), pending: map[string]*pending{}, seen: map[identity]bool{}}
}

// AddChange returns the transaction that c completes, or the oldest one if the limit is exceeded.
func (a *Assembler) AddChange(c Change) ([]Transaction, error) {
	if c.Transaction == "" {
		return []Transaction{{Changes: []Change{c}, Complete: true}}, nil
	}
	if table := asString(c.Source["db"]) + "." + asString(c.Source["table"]); c.Source != nil && !a.consumesTable(table) {
		return nil, c.Record.errorf("%s is not among the assembler's tables", table)
	}
	order := 2 * c.Seq
	if c.Op != Delete {
		order++ // the create of a changed key follows its delete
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

// AddBoundary is [Assembler.AddChange] for a record of the transaction topic.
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

// Expire returns the incomplete transactions that have waited for at least age.
func (a *Assembler) Expire(age time.Duration) []Transaction {
	var overdue []Transaction
	for len(a.pending) > 0 && time.Since(a.oldestPending().since) >= age {
		overdue = append(overdue, a.releasePending(a.oldestPending())...)
	}
	return overdue
}

// HeldOffsets returns the first held offset of each partition. Commit no larger offset.
func (a *Assembler) HeldOffsets() map[TopicPartition]int64 {
	offsets := map[TopicPartition]int64{}
	for _, p := range a.pending {
		for _, r := range p.records {
			partition := TopicPartition{r.Topic, r.Partition}
			if first, ok := offsets[partition]; !ok || r.Offset < first {
				offsets[partition] = r.Offset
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
