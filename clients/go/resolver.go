package cdcd

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// valueOverhead is charged for each value, so that the limit also bounds the number of values.
const valueOverhead = 1024

// Resolver restores values that were too large for their topic: it fetches references and joins
// parts. Pass it every record, in each partition's order, before the [Decoder]. It is not safe
// for concurrent use.
//
// It verifies each value's size and SHA-256 checksum. Small records and tombstones pass through.
//
// A value reserves its memory at its first part, so the limit should be the largest value times
// the number of assigned partitions. References are fetched one at a time. Returned records do
// not count, and decoding needs several times a value's size.
//
// Seek back only to a committed offset or a record's ResumeOffset, because a poll can start
// inside a value. Backward seeks are detected, and repeated parts of the latest value are
// ignored. Remove the header cdcd.resume.offset if you republish a record.
type Resolver struct {
	limit, reserved int64
	store           *Store
	partitions      map[TopicPartition]*partitionState
}

type partitionState struct {
	last       int64 // the offset of the latest record
	commit     int64 // advances only while no value is unfinished
	unfinished map[string]*unfinishedValue
	blockedBy  error // the retryable error of the latest record
	// The id, the resume offset and the offset of the latest joined value.
	joinedID             string
	joinedFrom, joinedAt int64
}

type unfinishedValue struct {
	next        part  // the expected headers
	first, last int64 // offsets
	updated     time.Time
	data        []byte // nil after an error, while the remaining parts are skipped
}

// NewResolver returns a Resolver that buffers at most limit bytes over all partitions. A value
// needs its size plus 1 KiB. If store is nil, a reference is an error. NewResolver panics if
// limit < 1.
func NewResolver(limit int, store *Store) *Resolver {
	if limit < 1 {
		panic("cdcd: the resolver's limit must be positive")
	}
	return &Resolver{limit: int64(limit), store: store, partitions: map[TopicPartition]*partitionState{}}
}

// Resolve returns the record with its whole value, or false for a part that completes no value.
// A joined record has the offset of its last part.
//
// After [ErrStore], [ErrMissingObject] or [ErrBufferFull], the partition's later records fail with
// the same error until you pass the failed record again, or skip it with [Resolver.Forget]. After
// other errors, passing the next record skips the failed value.
//
// If the buffer is full, raise the limit, or pause the partition until another value is finished.
// If an object is missing, or its fetch always ends early, restore it or skip the record.
// Snapshot the row of any skipped value. Such a value is reported once, or for each part if less
// than 1 KiB of the limit is free.
//
// To retry decoding or applying a joined value, reuse the returned record.
func (v *Resolver) Resolve(ctx context.Context, r Record) (whole Record, ok bool, err error) {
	p, err := v.advanceTo(r)
	if err != nil {
		return Record{}, false, err
	}
	var value []byte
	switch {
	case r.isPart():
		value, err = v.addPart(p, r)
	case r.isReference():
		value, err = v.fetch(ctx, p, r)
	case r.ResumeOffset() != p.commit:
		whole, ok = r.resolved(r.Value, p.commit), true
	default:
		whole, ok = r, true
	}
	if errors.Is(err, ErrStore) || errors.Is(err, ErrMissingObject) || errors.Is(err, ErrBufferFull) {
		p.blockedBy = err
	}
	if err != nil {
		return Record{}, false, err
	}
	if value != nil {
		whole, ok = r.resolved(value, p.commit), true
	}
	if len(p.unfinished) == 0 {
		p.commit = r.Offset + 1
	}
	return whole, ok, nil
}

// Offsets returns the offsets to commit once all returned records are processed. They are never
// inside a value, or beyond a record that has just failed. With an [Assembler], commit the
// smaller of these and its held offsets.
func (v *Resolver) Offsets() map[TopicPartition]int64 {
	offsets := make(map[TopicPartition]int64, len(v.partitions))
	for name, p := range v.partitions {
		offsets[name] = p.commit
	}
	return offsets
}

// Forget discards a partition's parts and offset. Call it when the partition is revoked or
// lost, and when you seek forward.
func (v *Resolver) Forget(topic string, partition int32) {
	name := TopicPartition{topic, partition}
	if p := v.partitions[name]; p != nil {
		v.removeFrom(p, 0)
		delete(v.partitions, name)
	}
}

// Expire discards the values that have received no part for at least age, such as those of
// aborted transactions under read_uncommitted. It returns an [ErrIncompleteValue] for each one
// that has not been reported yet.
//
// A value also remains unfinished if retention deletes its unread parts, and holds its memory and
// offset until it expires. Choose a long age, because valid values expire too if the consumer
// stalls.
func (v *Resolver) Expire(age time.Duration) []error {
	var errs []error
	for name, p := range v.partitions {
		for id, u := range p.unfinished {
			if time.Since(u.updated) < age {
				continue
			}
			if u.data != nil {
				errs = append(errs, missingPart(Record{Topic: name.Topic, Partition: name.Partition, Offset: u.first}, u.next.index))
			}
			v.remove(p, id)
		}
	}
	return errs
}

// advanceTo returns the state of r's partition. After a backward seek, it discards the values
// that will be delivered again from their start.
func (v *Resolver) advanceTo(r Record) (*partitionState, error) {
	name := TopicPartition{r.Topic, r.Partition}
	p := v.partitions[name]
	if p == nil {
		p = &partitionState{unfinished: map[string]*unfinishedValue{}}
		v.partitions[name] = p
	}
	if r.Offset <= p.last {
		v.removeFrom(p, r.Offset)
	} else if p.blockedBy != nil {
		return nil, fmt.Errorf("%v follows a failed record: seek to offset %d, or call Forget to skip it: %w", r, p.last, p.blockedBy)
	}
	p.last, p.blockedBy = r.Offset, nil
	if len(p.unfinished) == 0 {
		p.commit = r.Offset
	}
	return p, nil
}

func (v *Resolver) fetch(ctx context.Context, p *partitionState, r Record) ([]byte, error) {
	if v.store == nil {
		return nil, r.errorf("cannot fetch a reference: create the Resolver with a Store for cdcd.large.store.url")
	}
	want, err := r.parseReference()
	if err != nil {
		return nil, err
	}
	if err := v.checkCapacity(p, r, want.size); err != nil {
		return nil, err
	}
	return v.store.fetch(ctx, r, want)
}

// addPart returns the value that r completes, or nil.
func (v *Resolver) addPart(p *partitionState, r Record) ([]byte, error) {
	h, err := r.parsePart()
	if err != nil {
		return nil, err
	}
	u := p.unfinished[h.id]
	switch {
	case u != nil && (r.Offset <= u.last || (0 < h.index && h.index < u.next.index)): // redelivered, or repeated by a mirror
		return nil, nil
	case u == nil && h.index > 0 && h.id == p.joinedID:
		if r.Offset > p.joinedAt { // repeated by a mirror
			return nil, nil
		}
		p.commit = min(p.commit, p.joinedFrom)
		return nil, r.errorf("redelivery started inside a value: seek to offset %d", p.commit)
	case u == nil || h.index == 0:
		if u, err = v.startValue(p, r, h); err != nil {
			return nil, err
		}
	}
	u.last, u.updated = r.Offset, time.Now()
	if u.data != nil {
		if err = u.appendPart(r, h); err != nil {
			v.releaseData(u)
		}
	}
	if !h.isLast() {
		return nil, err
	}
	value := u.data
	v.remove(p, h.id)
	if value != nil {
		p.joinedID, p.joinedFrom, p.joinedAt = h.id, p.commit, r.Offset
	}
	return value, err
}

// startValue reserves the whole size, so that every started value can finish. It also registers
// a rejected value if possible, in order to skip the remaining parts.
func (v *Resolver) startValue(p *partitionState, r Record, h part) (_ *unfinishedValue, err error) {
	v.remove(p, h.id)
	u := &unfinishedValue{next: h, first: r.Offset, last: r.Offset, updated: time.Now()}
	if h.index > 0 {
		err = fmt.Errorf("%w at %v: the first part has expired, or the consumer started inside the value", ErrIncompleteValue, r)
	} else if err = v.checkCapacity(p, r, h.size); err == nil {
		u.data = make([]byte, 0, h.size)
	}
	if err == nil || (!h.isLast() && v.fits(0) && !errors.Is(err, ErrBufferFull)) {
		p.unfinished[h.id] = u
		v.reserved += valueOverhead + int64(cap(u.data))
	}
	return u, err
}

func (u *unfinishedValue) appendPart(r Record, h part) error {
	if h.index > u.next.index {
		return missingPart(r, u.next.index)
	}
	if h != u.next || len(r.Value) > cap(u.data)-len(u.data) {
		return r.errorf("the part does not match the earlier parts or the declared size")
	}
	u.data = append(u.data, r.Value...)
	u.next.index++
	if h.isLast() && !h.matches(u.data) {
		return r.errorf("the joined value does not match its size or checksum")
	}
	return nil
}

func missingPart(r Record, index int64) error {
	return fmt.Errorf("%w at %v: part %d is missing", ErrIncompleteValue, r, index)
}

func (v *Resolver) fits(size int64) bool { return size+valueOverhead <= v.limit-v.reserved }

// checkCapacity lets a partition wait only if it reserves no memory. Otherwise two partitions
// could wait for each other.
func (v *Resolver) checkCapacity(p *partitionState, r Record, size int64) error {
	if v.fits(size) {
		return nil
	}
	reason := fmt.Sprintf("a value of %d bytes does not fit, with %d of %d bytes in use: raise the resolver's limit", size, v.reserved, v.limit)
	if size+valueOverhead > v.limit || len(p.unfinished) > 0 {
		return r.errorf("%s", reason)
	}
	return fmt.Errorf("%w at %v: %s, or pause this partition until another value is finished", ErrBufferFull, r, reason)
}

func (v *Resolver) releaseData(u *unfinishedValue) {
	v.reserved -= int64(cap(u.data))
	u.data = nil
}

func (v *Resolver) remove(p *partitionState, id string) {
	if u := p.unfinished[id]; u != nil {
		v.releaseData(u)
		v.reserved -= valueOverhead
		delete(p.unfinished, id)
	}
}

func (v *Resolver) removeFrom(p *partitionState, offset int64) {
	for id, u := range p.unfinished {
		if u.first >= offset {
			v.remove(p, id)
		}
	}
}
