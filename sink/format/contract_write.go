package format

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/schema"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Append implements [Plan]. If the table has a change topic, the rows are decoded twice, because
// that topic needs Debezium's values and the contracts need the exact ones.
func (p *contractsPlan) Append(b *Batch, r *event.Rows) (int, error) {
	if !p.hasChangeTopic || (r.Output != "" && r.Output != event.ChangeTopicOnly) {
		return p.appendContracts(b, r, r.Reader)
	}
	if r.Output == event.ChangeTopicOnly || r.Op == event.Truncate {
		return p.plan.Append(b, r)
	}
	reader := b.scratch.forkReader(r.Reader)
	if n, err := p.plan.Append(b, r); err != nil {
		return n, err
	}
	dropped := b.Dropped
	n, err := p.appendContracts(b, r, reader)
	b.Dropped = dropped
	return n, err
}

// forkReader returns a second reader of the rows that r has not returned yet.
func (s *scratch) forkReader(r event.RowReader) event.RowReader {
	e, ok := r.(event.ExactReader)
	if !ok {
		return r.Again()
	}
	s.fork = e.Fork(s.fork)
	return s.fork
}

func (p *contractsPlan) appendContracts(b *Batch, r *event.Rows, reader event.RowReader) (int, error) {
	var w writer
	w.beginEvent(p.plan, b, r)
	if r.Op == event.Truncate {
		return 1, nil
	}
	if e, ok := reader.(event.ExactReader); ok {
		e.UseExactValues()
	}
	if e, ok := reader.(event.Escaper); ok && p.escapeJSON {
		e.EscapeJSON()
	}
	b.scratch.largeEvent = r.Size >= largebuf.Threshold
	err := w.publishRows(p.contracts, r, reader)
	if b.scratch.largeEvent {
		b.scratch.endLargeEvent()
	}
	if err != nil {
		err = fmt.Errorf("encode %s: %w", p.table.ID, err)
	}
	return w.row, err
}

func (w *writer) publishRows(contracts []*contractPlan, r *event.Rows, reader event.RowReader) error {
	before, after := w.scratch.before, w.scratch.after
	for ; ; w.row++ {
		ok, err := reader.Next(before, after)
		if err != nil || !ok {
			return err
		}
		if r.Period != nil {
			if w.op, err = visibleChange(r, before, after); err != nil {
				return err
			}
		}
		if w.op != event.Read {
			w.Number = int64(w.skipped + w.row)
		}
		for _, c := range contracts {
			if w.op == 0 || (r.Output != "" && r.Output != c.Topic) {
				continue
			}
			w.contract = c
			if err := w.publishChange(before, after); err != nil {
				return contractError(c.Topic, err)
			}
		}
	}
}

// publishChange writes the records of one row change for the current contract.
func (w *writer) publishChange(before, after []event.Value) error {
	c := w.contract
	w.setChange(before, after)
	if w.partial {
		if err := c.checkImages(w.table, w.Row); err != nil {
			return err
		}
	}
	switch op, err := c.publishedOp(w.op, w.Row); {
	case err != nil:
		return w.rejectChange(before, after, err)
	case op == 0:
		return nil
	case op == event.Read:
		return w.publishEvent(readRecord)
	case op == event.Update && (c.Stream || !anyChanged(c.key, w.Row)):
		return w.publishEvent(updateRecord)
	case op != event.Create: // a delete, or the first half of a key change
		w.setImages(before, before, nil, nil)
		if err := w.publishEvent(deleteRecord); err != nil {
			return err
		}
		if err := w.publishTombstone(w.Records[len(w.Records)-1].Rejection == 0); err != nil || op == event.Delete {
			return err
		}
	}
	w.setImages(after, nil, after, nil)
	return w.publishEvent(createRecord)
}

// rejectChange writes the dead letter of a change whose effect is unknown. If the old key leaves the
// topic, it also writes the tombstone, because a later snapshot cannot remove a key.
func (w *writer) rejectChange(before, after []event.Value, reason error) error {
	c, update := w.contract, w.op == event.Update
	rekeyed := update && anyChanged(c.key, w.Row)
	leaves := w.op == event.Delete || rekeyed || (update && c.isOutsideTopic(w.Row, shape.After, c.whereAfter))
	if c.Stream || !leaves || c.isOutsideTopic(w.Row, shape.Before, c.whereBefore) {
		return w.rejectSince(w.mark(), reason)
	}
	w.setImages(before, before, nil, nil)
	if err := w.rejectSince(w.mark(), reason); err != nil {
		return err
	}
	if err := w.publishTombstone(false); err != nil || !rekeyed {
		return err
	}
	w.setImages(after, nil, after, nil)
	return w.rejectSince(w.mark(), reason)
}

// checkImages returns an error if a row image lacks a column that the contract reads.
func (c *contractPlan) checkImages(t *schema.Table, r *shape.Row) error {
	for _, image := range [...][]event.Value{r.Images[shape.Before], r.Images[shape.After]} {
		for _, column := range c.reads {
			if len(image) == 0 || (image[column.Index].Kind != event.Absent && image[column.Index].Kind != event.Default) {
				continue
			}
			hint := "set binlog_row_image=FULL for all sessions"
			if t.Columns[column.Index].Generated {
				hint += ", and publish no generated column from MariaDB 11.8 or later, which logs it only for inserts"
			}
			return fmt.Errorf("%w: %s. To get past this row change, remove the contract until the connector has caught up; its consumers then keep the rows deleted meanwhile",
				&shape.MissingError{Column: column.Index, Name: column.Name}, hint)
		}
	}
	return nil
}

// publishedOp returns the effect of a row change on the contract's topic, or 0 if it has none.
func (c *contractPlan) publishedOp(op event.Op, r *shape.Row) (_ event.Op, err error) {
	r.Room.Reset()
	if len(c.checks) > 0 {
		if err := c.checkValues(r); err != nil {
			return 0, err
		}
	}
	was, is := op == event.Update || op == event.Delete, op != event.Delete
	if c.whereAfter != nil {
		if op == event.Update && sameValues(c.reads, r.Images[shape.Before], r.Images[shape.After]) {
			return 0, nil
		}
		if was {
			was, err = c.whereBefore(r)
		}
		if is && err == nil {
			is, err = c.whereAfter(r)
		}
	}
	switch {
	case err != nil:
		return 0, fmt.Errorf("where: %w", err)
	case !was && !is, was && is && !anyChanged(c.published, r):
		return 0, nil
	case !is:
		return event.Delete, nil
	case !was && op == event.Update:
		return event.Create, nil
	}
	return op, nil
}

// anyChanged reports whether an update changes the converted value of one of the columns. A
// conversion error counts as a change, and recurs when the record is encoded.
func anyChanged(columns []*shape.Column, r *shape.Row) bool {
	before, after := r.Images[shape.Before], r.Images[shape.After]
	for _, c := range columns {
		if before[c.Index].Same(&after[c.Index]) {
			continue
		}
		a, errBefore := c.Value(before, r.Room)
		b, errAfter := c.Value(after, r.Room)
		if errBefore != nil || errAfter != nil || !a.Equal(&b) {
			return true
		}
	}
	return false
}

// publishEvent writes the first event whose condition holds, or a dead letter in its place.
func (w *writer) publishEvent(kind recordKind) error {
	m, events := w.mark(), w.contract.events[kind]
	for ; events[0].when != nil; events = events[1:] {
		if matches, err := events[0].when(w.Row); err != nil {
			return w.rejectSince(m, fmt.Errorf("event %s: %w", events[0].name, err))
		} else if matches {
			break
		}
	}
	err := w.appendContractRecord(&events[0].forms, kind, nil)
	if err == nil && w.needsSizeCheck(m) {
		err = w.checkSize(m)
	}
	if err != nil {
		return w.rejectSince(m, err)
	}
	return nil
}

// publishTombstone writes a tombstone, unless the contract is a stream. afterDelete is false if the
// delete became a dead letter, which then also stands for a rejected tombstone.
func (w *writer) publishTombstone(afterDelete bool) error {
	if w.contract.Stream {
		return nil
	}
	m := w.mark()
	if afterDelete {
		return w.appendContractRecord(&w.contract.tombstone, tombstoneRecord, &w.Records[m.records-1])
	}
	err := w.appendContractRecord(&w.contract.tombstone, tombstoneRecord, nil)
	if err == nil && w.needsSizeCheck(m) {
		err = w.checkSize(m)
	}
	if rowerror.Is(err) {
		w.rollBack(m)
		return nil
	}
	return err
}

func (w *writer) appendContractRecord(forms *formSet, kind recordKind, keyOf *Record) error {
	w.Room.Reset()
	state, err := w.selectForm(forms, contractKinds+kind)
	if err == nil && w.scratch.largeEvent && kind != tombstoneRecord {
		err = w.reserveRecord(state)
	}
	if err == nil {
		err = w.appendRecord(state, w.row, keyOf, false)
	}
	if err == nil {
		w.Records[len(w.Records)-1].Contract = true
	}
	return err
}

// rejectSince replaces the output since m with a dead letter. It returns err if the connector must
// stop instead.
func (w *writer) rejectSince(m batchMark, err error) error {
	if err := w.explainRowError(err); err != nil {
		return err
	}
	w.rollBack(m)
	return w.writeDeadLetter(err, false)
}

// explainRowError is like deferRowError, but adds the fix. Correcting the row does not change the binlog,
// and most edits of a contract need a new topic.
func (p *plan) explainRowError(err error) error {
	if err = p.deferRowError(err); rowerror.Is(err) {
		return fmt.Errorf("%w; set cdcd.dead.letter.topic to skip the change, then correct the row and snapshot it", err)
	}
	return err
}

// ContractWrites returns a function that reports whether a change of t produces an event for the
// contract with the given topic. The function is not safe for concurrent use.
func (enc *Encoder) ContractWrites(t *schema.Table, topic string) (func(op event.Op, before, after []event.Value) (bool, error), error) {
	c, err := enc.bindContract(t, topic)
	if err != nil {
		return nil, err
	}
	w := writer{plan: &plan{encoder: enc}, Row: &shape.Row{Room: new(shape.Arena)}}
	return func(op event.Op, before, after []event.Value) (bool, error) {
		if op == 0 || op == event.Truncate {
			return false, nil
		}
		w.op = op
		w.setChange(before, after)
		err := c.checkImages(t, w.Row)
		if err == nil {
			op, err = c.publishedOp(op, w.Row)
		}
		if err != nil {
			return false, w.explainRowError(contractError(topic, err))
		}
		return op != 0, nil
	}, nil
}
