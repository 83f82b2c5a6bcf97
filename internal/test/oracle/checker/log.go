package checker

import (
	"cmp"
	"fmt"
	"slices"
)

// These operations occur only in Kafka records, never in the binlog.
const (
	tombstone operation = 't'
	snapshot  operation = 'r'
	// otherLetter is a contract's dead letter in a check of change topics, or the reverse.
	otherLetter operation = 'o'
)

// Values of record.group for records that belong to no source transaction.
const (
	noGroup      int32 = -1 // the record has no GTID
	unknownGroup int32 = -2 // the GTID is not in the binlog
)

// record summarizes a committed record of a data topic.
type record struct {
	offset        int64
	content       uint64 // hash of key, value and headers
	key           uint64 // hash of the key; see image.hash
	before, after uint64 // hashes of the row images
	delta         int64  // change to the sum of all account balances
	// group is the record's source transaction: an index into source.groups, or noGroup or
	// unknownGroup.
	group   int32
	seq     int32 // index of the row change in its source transaction
	segment int32 // index into log.segments; -1 outside a transaction
	layout  int16 // column types, as an index into source.layouts
	op      operation
	split   bool
	large   bool // the value is in the store
}

// segment is the part of a Kafka transaction in one partition: the batches between two markers
// of a producer.
type segment struct {
	part     int32
	producer int64
	epoch    int16 // epoch of the batches, or of the marker if there are none
	bumped   bool  // the marker bumps the epoch (transaction protocol 2)
	commit   bool
	records  int
	first    int64 // offset of its first batch; -1 when it has none
	marker   int64
	leader   int32 // epoch of the coordinator that wrote the marker
	txn      int32 // index into log.txns; -1 if unknown
}

// partition is one partition of a topic.
type partition struct {
	topic        string
	number       int32
	table        int16 // table index; -1 for the state topic
	records      []record
	completeFrom int64 // first offset after the last gap from compaction or retention
	next         int64 // offset that is expected next
	stable       int64 // last stable offset
	control      int64 // last transaction marker below the last stable offset, or -1
	open         map[int64]*openSegment
	aborted      map[abortedTxn]bool // aborted transactions that the broker listed
}

// openSegment describes the writes of a Kafka transaction to one partition, until its commit or
// abort marker is read.
type openSegment struct {
	epoch   int16
	first   int64
	next    int32 // sequence number that is expected next
	records []record
	states  []state
}

// abortedTxn is an entry of a broker's list of aborted transactions.
type abortedTxn struct {
	producer int64
	first    int64
}

// kafkaTxn is a committed Kafka transaction, with its writes to all partitions.
type kafkaTxn struct {
	producer int64
	epoch    int16
	segments []int32
	// state identifies the record that the transaction wrote to the state topic. It is an index
	// into log.states, or -1 if there is no such record.
	state int32
}

// log holds the contents of the Kafka topics. It determines which records are committed from
// the transaction markers alone, without the brokers' lists of aborted transactions.
type log struct {
	ignoresBinlog bool // see RunFinal

	source   *source
	image    *image
	bank     map[string]string // balance column of each topic
	parts    []*partition
	segments []segment
	txns     []kafkaTxn
	states   []state // committed state records, in offset order
	found    violations
}

// addBatch processes the next batch of a partition. A gap in the offsets means that compaction
// or retention removed records.
func (l *log) addBatch(part int32, b batch) {
	p := l.parts[part]
	if missing := b.base > p.next || (!b.control && int64(len(b.records)) < b.last-b.base+1); missing {
		p.completeFrom = b.last + 1
	}
	p.next = b.last + 1
	if b.control && b.base < p.stable {
		p.control = b.base
	}
	switch {
	case b.control:
		if m, ok := parseMarker(b); ok {
			l.closeSegment(part, b, m)
		}
	case b.transactional:
		l.addTransactional(part, b)
	default:
		l.addNonTransactional(part, b)
	}
}

// addTransactional adds a batch to its producer's open transaction in the partition.
func (l *log) addTransactional(part int32, b batch) {
	p := l.parts[part]
	o := p.open[b.producer]
	if o == nil {
		o = &openSegment{epoch: b.epoch, first: b.base, next: b.sequence}
		p.open[b.producer] = o
	}
	if o.epoch != b.epoch {
		l.found.add(violationAt(Views, p, b.base, "",
			fmt.Sprintf("a batch of epoch %d in an open transaction of epoch %d of producer %d", b.epoch, o.epoch, b.producer)))
	}
	if o.next != b.sequence && p.completeFrom <= o.first {
		l.found.add(violationAt(Views, p, b.base, "", fmt.Sprintf(
			"a batch of producer %d has sequence number %d, want %d: a batch in between was not read", b.producer, b.sequence, o.next)))
	}
	o.next = int32((uint32(b.sequence) + uint32(b.last-b.base+1)) & (1<<31 - 1)) // the sequence number wraps to 0
	l.decodeBatch(p, b, o)
}

// closeSegment applies a commit or abort marker to the producer's open transaction in the
// partition.
func (l *log) closeSegment(part int32, b batch, m marker) {
	p := l.parts[part]
	s := segment{part: part, producer: b.producer, epoch: b.epoch, commit: m.commit, first: -1, marker: b.base, leader: m.coordinator, txn: -1}
	o := p.open[b.producer]
	delete(p.open, b.producer)
	if o != nil {
		s.epoch, s.first, s.records, s.bumped = o.epoch, o.first, len(o.records), b.epoch == o.epoch+1
	}
	n := int32(len(l.segments))
	l.segments = append(l.segments, s)
	if o != nil && m.commit {
		l.keepCommitted(p, o, n)
	}
}

func (l *log) addNonTransactional(part int32, b batch) {
	o := &openSegment{}
	l.decodeBatch(l.parts[part], b, o)
	l.keepCommitted(l.parts[part], o, -1)
}

// keepCommitted stores the records that are buffered in o as committed records of partition p.
func (l *log) keepCommitted(p *partition, o *openSegment, segment int32) {
	for i := range o.records {
		o.records[i].segment = segment
	}
	for i := range o.states {
		o.states[i].segment = segment
	}
	p.records = append(p.records, o.records...)
	l.states = append(l.states, o.states...)
}

// finishReading sorts the committed records by offset. They were collected in the order of
// their commit markers, which differs if several producers wrote concurrently. It also reports
// transactions whose marker is missing.
func (l *log) finishReading() {
	for _, p := range l.parts {
		slices.SortFunc(p.records, func(a, b record) int { return cmp.Compare(a.offset, b.offset) })
		for producer, o := range p.open {
			if o.first >= p.stable {
				continue // Run reports open transactions as unchecked
			}
			l.found.add(violationAt(Views, p, o.first, "", fmt.Sprintf("a transaction of producer %d starts below the last stable offset but has no marker", producer)))
		}
	}
	slices.SortFunc(l.states, func(a, b state) int { return cmp.Compare(a.offset, b.offset) })
}

// decodeBatch adds a summary of each record of a batch to o.
func (l *log) decodeBatch(p *partition, b batch, o *openSegment) {
	for i := range b.records {
		r := &b.records[i]
		if p.table >= 0 {
			rec := l.decodeRecord(p, r)
			o.records = append(o.records, rec)
			continue
		}
		o.records = append(o.records, record{offset: r.offset, content: l.hashRecord(r), key: l.image.hash(r.key), group: noGroup})
		if string(r.key) == "state" {
			o.states = append(o.states, l.decodeState(r))
		}
	}
}

func (l *log) decodeState(r *rawRecord) state {
	s, err := parseState(r.value)
	if err != nil {
		s.parseErr = err.Error()
	}
	s.offset = r.offset
	return s
}

// hashRecord hashes a record's key, value and headers.
func (l *log) hashRecord(r *rawRecord) uint64 {
	sum := l.image.hash(r.key)*31 + l.image.hash(r.value)
	for _, h := range r.headers {
		sum = (sum*31+l.image.hash([]byte(h.name)))*31 + l.image.hash(h.value)
	}
	return sum
}

// decodeRecord parses a record of a data topic. An unparsable record is reported as a violation
// and still returned.
func (l *log) decodeRecord(p *partition, raw *rawRecord) record {
	r := record{offset: raw.offset, content: l.hashRecord(raw), key: l.image.hash(raw.key), group: noGroup, seq: -1}
	id, err := readIdentity(raw.headers)
	r.split, r.large = id.split, referenceHeader(raw) >= 0
	var e envelope
	if err == nil {
		e, r.op, err = l.parseValue(p, raw)
	}
	if r.op == otherLetter {
		return r
	}
	if err == nil && id.gtid != "" && !l.ignoresBinlog {
		if r.group, r.seq = l.source.findGroup(id.gtid), id.seq; r.group == unknownGroup {
			err = l.unknownGroupError(id.gtid)
		}
	}
	if err == nil {
		err = l.hashImages(p, &r, e)
	}
	if err != nil {
		l.found.add(violationAt(Loss, p, raw.offset, id.gtid, err.Error()))
	}
	return r
}

// unknownGroupError explains why a transaction has no committed changes in the binlog.
func (l *log) unknownGroupError(gtid string) error {
	if id, err := l.source.ids.parseID(gtid); err == nil && l.source.rolledBack[id] {
		return fmt.Errorf("the source rolled %s back", gtid)
	}
	return fmt.Errorf("the binlog has no change in captured tables in %s", gtid)
}

// hashImages hashes an event's row images, using the column layout from the binlog.
func (l *log) hashImages(p *partition, r *record, e envelope) error {
	if r.op == rejected {
		r.after = l.image.hash(e.after)
		return nil
	}
	var columns layout
	if r.group >= 0 {
		if c := l.source.changeAt(r.group, r.seq); c != nil {
			r.layout = c.layout
			columns = l.source.layouts[c.layout]
		}
	} else {
		columns = l.source.tables[p.table].layout
		r.layout = l.source.layoutOf(columns)
	}
	var err error
	if r.before, err = l.image.sumRow(e.before, columns); err != nil {
		return err
	}
	if r.after, err = l.image.sumRow(e.after, columns); err != nil {
		return err
	}
	if column := l.bank[p.topic]; column != "" {
		r.delta, err = balanceDelta(e, column)
	}
	return err
}
