package format

import (
	"crypto/rand"
	"encoding/binary"
	stdjson "encoding/json"
	"errors"
	"hash/crc32"

	"cdcd/event"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// Rejection is the step that rejected a change. It is 0 if the change was not rejected.
type Rejection uint8

const (
	rejectedByTransform Rejection = iota + 1
	rejectedByConverter
	rejectedBySize
)

func (r Rejection) String() string { return [...]string{"", "transform", "converter", "size"}[r] }

// SizeLimit finds the records that the target would reject as too large.
type SizeLimit struct {
	// Threshold is the size up to which a record is not checked; see [Record.Size].
	Threshold int
	// Check returns the reason why record i of the batch is too large, or "" if it fits. change
	// is a fingerprint that stays the same if the change is encoded again.
	Check func(i int, change uint64) (reason string, err error)
}

// NewTrialBatch returns a batch for records that are inspected but not sent. It rejects the same
// changes as the batches for the target.
func (enc *Encoder) NewTrialBatch() *Batch {
	b := &Batch{}
	if enc.deadLetters != nil && enc.cfg.TrialSizeLimit != nil {
		b.SizeLimit = enc.cfg.TrialSizeLimit(b)
	}
	return b
}

type sizeError string

func (e sizeError) Error() string { return string(e) }

// maxLetterKey limits the key values in a dead letter, in bytes, because the key may be the
// value that was too large.
const maxLetterKey = 1024

// deadLetter is the value of a record in the dead letter topic.
type deadLetter struct {
	Name       string                        `json:"name"`
	Database   string                        `json:"db"`
	Table      string                        `json:"table"`
	Contract   string                        `json:"contract,omitempty"`
	Op         string                        `json:"op"`
	Key        map[string]stdjson.RawMessage `json:"key"`
	KeyOmitted []string                      `json:"key_omitted,omitempty"`
	Position   letterPosition                `json:"position"`
	Cause      string                        `json:"cause"`
	Reason     string                        `json:"reason"`
}

type letterPosition struct {
	File     string         `json:"file"`
	Pos      uint64         `json:"pos"`
	Row      int64          `json:"row"`
	GTID     string         `json:"gtid,omitempty"`
	Snapshot event.Snapshot `json:"snapshot,omitempty"`
}

// batchMark is a state of a batch to which a rejected record is rolled back.
type batchMark struct{ records, data, dropped int }

func (b *Batch) mark() batchMark { return batchMark{len(b.Records), len(b.Data), b.Dropped} }

// needsSizeCheck reports whether a record above the threshold was appended since m.
func (b *Batch) needsSizeCheck(m batchMark) bool {
	return b.SizeLimit != nil && len(b.Records) > m.records && b.Records[m.records].Size() > b.SizeLimit.Threshold
}

// checkSize returns a sizeError if the record after m is too large.
func (w *writer) checkSize(m batchMark) error {
	reason, err := w.SizeLimit.Check(m.records, w.fingerprint())
	if reason != "" {
		return rowerror.Mark(sizeError(reason))
	}
	return err
}

// fingerprint returns a checksum of the current table, contract and row images, and their size.
func (w *writer) fingerprint() uint64 {
	var sum, size uint32
	fixed := append(append(w.scratch.header[:0], w.table.ID.Database...), w.table.ID.Name...)
	if w.contract != nil {
		fixed = append(fixed, w.contract.Topic...)
	}
	for _, image := range [...]shape.Image{shape.Before, shape.After} {
		fixed = append(fixed, byte(image))
		for _, v := range w.Images[image] {
			fixed = binary.AppendUvarint(append(fixed, byte(v.Kind)), v.Num)
			sum, size = crc32.Update(sum, crc32.IEEETable, v.Bytes), size+uint32(len(v.Bytes))
		}
	}
	w.scratch.header = fixed
	return uint64(size)<<32 | uint64(crc32.Update(sum, crc32.IEEETable, fixed))
}

// rollBack removes the output since m. It also invalidates the output that the rows of an event
// share, which an error may have left incomplete.
func (b *Batch) rollBack(m batchMark) {
	b.Records, b.Data, b.Dropped = b.Records[:m.records], b.Data[:m.data], m.dropped
	s := &b.scratch
	clear(s.statesUsed[:])
	s.lastList, s.row.Gaps, s.row.Null = nil, s.row.Gaps[:0], false
}

// writeOrReject writes a change event, or a dead letter in its place.
func (w *writer) writeOrReject(kind recordKind) (rejected bool, err error) {
	m := w.mark()
	if err = w.encodeRecord(kind); err == nil && w.needsSizeCheck(m) {
		err = w.checkSize(m)
	}
	if err == nil || !rowerror.Is(err) {
		return false, err
	}
	w.rollBack(m)
	return true, w.writeDeadLetter(err, w.encoder.cfg.Counted)
}

// writeDeleteOrReject writes a delete and its tombstone. If either or both are rejected, it
// writes one dead letter.
func (w *writer) writeDeleteOrReject(kind, tombstoneKind recordKind) error {
	rejected, err := w.writeOrReject(kind)
	if err != nil {
		return err
	}
	forms := &w.forms[tombstoneKind]
	if rejected && w.keptTombstones != nil {
		forms = w.keptTombstones[tombstoneKind]
	} else if !w.encoder.cfg.Tombstones {
		return nil
	}
	reason := w.writeCheckedTombstone(forms, tombstoneKind, !rejected)
	switch {
	case reason == nil || !rowerror.Is(reason):
		return reason
	case !rejected:
		return w.writeDeadLetter(reason, false)
	}
	if err := w.writeCheckedTombstone(w.bareTombstone, tombstoneRecord, false); !rowerror.Is(err) {
		return err
	}
	return nil
}

// writeCheckedTombstone writes a tombstone and checks its size. An error leaves no output.
func (w *writer) writeCheckedTombstone(forms *formSet, kind recordKind, afterDelete bool) error {
	m := w.mark()
	err := w.writeTombstone(forms, kind, afterDelete)
	if err == nil && w.needsSizeCheck(m) {
		err = w.checkSize(m)
	}
	if err != nil {
		w.rollBack(m)
	}
	return err
}

// initKeptTombstones prepares the tombstones of rejected deletes.
func (p *plan) initKeptTombstones(inputs []formInput) {
	chain := p.encoder.cfg.Transforms
	newForms := func(input formInput) *formSet {
		return &formSet{tree: &formTree{encoder: p.encoder, chain: chain, table: p.table.ID.String(), input: input}}
	}
	if kept := chain.KeepingTombstones(p.encoder.cfg.Tombstones); kept != nil {
		chain = kept
		p.keptTombstones = map[recordKind]*formSet{tombstoneRecord: newForms(inputs[tombstoneRecord]), oldKeyTombstone: newForms(inputs[oldKeyTombstone])}
	}
	bare := inputs[tombstoneRecord]
	bare.Deleted = nil
	p.bareTombstone = newForms(bare)
}

// deferRowError returns nil if err would become a dead letter. It is for an error in a
// comparison of row images, which recurs when the record is encoded.
func (p *plan) deferRowError(err error) error {
	if p.encoder.deadLetters != nil && rowerror.Is(err) {
		return nil
	}
	return err
}

func classifyRejection(err error) Rejection {
	if _, ok := errors.AsType[sizeError](err); ok {
		return rejectedBySize
	}
	if _, ok := errors.AsType[*transform.StepError](err); ok || errors.Is(err, errNegativePartition) {
		return rejectedByTransform
	}
	return rejectedByConverter
}

// writeDeadLetter appends the dead letter of the current change. If counted is true, it counts
// as that change in the transaction metadata.
//
// The record key is random, so a compacted topic neither rejects nor removes the letter. The
// table selects the partition, so its letters stay in order.
func (w *writer) writeDeadLetter(reason error, counted bool) error {
	meta, id, cause := w.Event.Meta, w.table.ID, classifyRejection(reason)
	letter := deadLetter{
		Name: w.encoder.cfg.TopicPrefix, Database: id.Database, Table: id.Name, Op: string(w.recordOp()),
		Position: letterPosition{File: meta.File, Pos: meta.Pos, Row: w.Number, Snapshot: meta.Snapshot},
		Cause:    cause.String(), Reason: reason.Error(),
	}
	if w.contract != nil {
		letter.Contract = w.contract.Topic
	}
	if meta.Txn != nil {
		letter.Position.GTID = meta.Txn.GTID
	}
	if err := w.setLetterKey(&letter); err != nil {
		return err
	}
	value, err := stdjson.Marshal(letter)
	if err != nil {
		return err
	}
	key, start := rand.Text(), len(w.Data)
	if w.Data = append(append(w.Data, key...), value...); len(w.Data) > maxData {
		return errTooLarge
	}
	w.Records = append(w.Records, Record{
		Topic: w.encoder.deadLetters, Start: int32(start), KeyLen: int32(len(key)), ValueLen: int32(len(value)),
		Hash: keyHash([]byte(id.String())), Row: int32(w.row), Rejection: cause, Contract: w.contract != nil,
		late: w.addLate(&form{headers: &headerList{}}, 0, 0, counted),
	})
	if w.Images[shape.After] == nil {
		w.Records[len(w.Records)-1].flags = flagDelete
	}
	if w.OnDeadLetter != nil {
		w.OnDeadLetter(len(w.Records)-1, w.Images[shape.Before], w.Images[shape.After])
	}
	return nil
}

// recordOp returns the operation of the current record. A key change is a delete and a create.
func (w *writer) recordOp() event.Op {
	switch {
	case w.Images[shape.Other] == nil:
		return w.op
	case w.Images[shape.After] == nil:
		return event.Delete
	}
	return event.Create
}

func (w *writer) setLetterKey(letter *deadLetter) error {
	space := maxLetterKey
	for _, c := range w.keyColumns {
		if letter.Key == nil {
			letter.Key = map[string]stdjson.RawMessage{}
		}
		value, err := w.letterKeyValue(c.Index)
		if err != nil {
			return err
		}
		name := w.table.Columns[c.Index].Name
		if len(value) <= space && stdjson.Valid(value) {
			letter.Key[name] = value
			space -= len(value)
		} else {
			letter.KeyOmitted = append(letter.KeyOmitted, name)
		}
	}
	return nil
}

// letterKeyValue returns the JSON value of a key column after its mask, hash or truncation. It
// returns nil if the column is hidden or its value cannot be converted.
func (w *writer) letterKeyValue(index int) ([]byte, error) {
	enc, id, def := w.encoder, w.table.ID, w.encoder.withTextDefault(w.table, index)
	col, err := enc.compileColumn(id, def)
	if err != nil || !enc.isCaptured(id, def.Name) || enc.cfg.Transforms.HidesField(col.field) {
		return nil, err
	}
	if enc.cfg.KeysAsStreamed {
		col.snapshot = col.asStreamed()
	}
	if col, err = enc.applyMapper(id, def, col); err != nil {
		return nil, err
	}
	reading := col.streamed
	if w.op == event.Read {
		reading = col.snapshot
	}
	v, err := col.newNode(shape.Key, index, reading, col.keySubstitutes(def)).Value(w.Row)
	if rowerror.Is(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	write, err := json.Converter{KeepNulls: true, DecimalNumeric: true}.Writer("", &col.schema)
	if err != nil {
		return nil, err
	}
	return write(nil, &v), nil
}
