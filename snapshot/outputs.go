package snapshot

import (
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// Output is a topic that receives the rows of a table: its change topic, or that of a contract.
type Output struct {
	Name string // the value of [event.Rows.Output]
	// Writes reports whether the stream publishes a change to the contract. It is nil for the
	// change topic, which receives every change.
	Writes func(op event.Op, before, after []event.Value) bool
}

// IsContract reports whether o is the topic of a contract.
func (o Output) IsContract() bool { return o.Writes != nil }

// CopyRows returns an independent copy of streamed rows, with the values that o publishes.
func (o Output) CopyRows(r *event.Rows) *event.Rows {
	r = r.Again()
	r.Output = o.Name
	if exact, ok := r.Reader.(event.ExactReader); ok && o.IsContract() {
		exact.UseExactValues()
	}
	return r
}

// Outputs lists the topics that receive a table's snapshot rows, with the change topic last. A nil
// *Outputs stands for the change topic of a table without contracts.
type Outputs []Output

// OutputsFunc returns the outputs of a table.
type OutputsFunc func(*schema.Table) (*Outputs, error)

// ContractsOnly reports whether the change topic receives no rows.
func (o *Outputs) ContractsOnly() bool {
	return o != nil && !slices.ContainsFunc(*o, func(o Output) bool { return !o.IsContract() })
}

// All returns the outputs. If o is nil, the only one has no name.
func (o *Outputs) All() []Output {
	if o == nil {
		return []Output{{}}
	}
	return *o
}

// changeEffect describes how a streamed change affects the snapshot of an output.
type changeEffect int

const (
	// The stream writes no record, so both versions of the row are equal for the output.
	unchanged changeEffect = iota
	// The stream writes a record, which replaces the snapshot row.
	written
	// The stream writes no record, but the row has a new table key, under which the snapshot may
	// not find it.
	moved
)

func (o Output) classifyChange(keys keyCodec, op event.Op, before, after []event.Value) changeEffect {
	switch {
	case op == 0:
		return unchanged
	case !o.IsContract() || o.Writes(op, before, after):
		return written
	case op == event.Update && keys.differ(before, after) && o.Writes(event.Create, before, after):
		return moved
	}
	return unchanged
}

// differ reports whether two rows have different keys.
func (k keyCodec) differ(a, b []event.Value) bool {
	return slices.ContainsFunc(k.columns, func(i int) bool { return !a[i].Same(&b[i]) })
}

// keptRow is a row that changed while the view was opened, without a record for the given output.
type keptRow struct {
	output Output
	packet []byte // length-prefixed
}

// keepChangedRow adds a changed row to the batch for the outputs that the stream does not send it to.
func (b *batch) keepChangedRow(key Key, packet []byte) {
	t := b.part.table
	for _, o := range t.Outputs.All() {
		if !t.Window.forOutput(o.Name).contains(key) {
			b.kept = append(b.kept, keptRow{o, appendPacket(nil, packet)})
		}
	}
}

func (r *Reader) emitKeptRows(b *batch) {
	for _, row := range b.kept {
		r.emitSecondary(b.part.table, row.packet, row.output)
	}
}

// Replay is like [ChangeFilter.Rest] for a contract that does not identify rows by the table's key.
// Its rows can move between key ranges, so Rest could keep the delete of a row and remove the later
// insert. Replay therefore returns every change unless all ranges contain the transaction. The moved
// rows follow, because they may be in no range.
func (h ChangeFilter) Replay(r *event.Rows, o Output) ([]*event.Rows, error) {
	switch held, same := h.uniformResult(); {
	case held:
		return nil, nil
	case same:
		return []*event.Rows{r}, nil
	}
	moves := MovedRows{unlimited: true}
	err := moves.Add(r, o)
	if rows := moves.Rows(); rows != nil {
		return []*event.Rows{r, rows}, err
	}
	return []*event.Rows{r}, err
}
