package snapshot

import (
	"fmt"
	"maps"
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// Output is a topic that receives the rows of a table: its change topic, or that of a contract.
type Output struct {
	Name string // the value of [event.Rows.Output]
	// Writes reports whether the stream publishes a change to the contract. It is nil for the
	// change topic.
	Writes func(op event.Op, before, after []event.Value) bool
	// Encode returns the records that the output would receive for rows, without dead letters. It is
	// set only if the configuration can drop, reject or reroute a change, and then replaces Writes.
	Encode func(*event.Rows) ([]Record, error)
	// KeyColumns lists the columns on which the record key can depend, besides the table's key. It is
	// set only with Encode.
	KeyColumns []int
	// Routes means that any column can decide the topic of a row, or whether it has a record. It is set
	// only with Encode.
	Routes bool
	// InitialViews is the number of connections of an initial snapshot, each of which has its own
	// view. It is 0 for other snapshots.
	InitialViews int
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
// *Outputs stands for a change topic that receives every change, of a table without contracts.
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

// keptRow is a row that changed while the view was opened, without a record for the given output.
type keptRow struct {
	output Output
	packet []byte // length-prefixed
}

// omittedRow is a row in batch.data for which the stream writes a record to the given contract.
type omittedRow struct {
	contract string
	from, to int // byte offsets in batch.data
}

// routeChangedRow handles a row that changed while the view was opened, and reports whether the
// caller must append it to b.data. That is the case if the last output needs the row, because only
// the rows in b.data are counted and get source.snapshot markers.
func (b *batch) routeChangedRow(key Key, packet []byte) bool {
	t := b.part.table
	outputs := t.Outputs.All()
	omits := func(o Output) bool { return t.Window.forOutput(o.Name).omits(key.mapKey()) }
	inData := len(outputs) > 0 && !omits(outputs[len(outputs)-1])
	for _, o := range outputs {
		switch omitted := omits(o); {
		case inData && omitted:
			b.omitted = append(b.omitted, omittedRow{o.Name, len(b.data), len(b.data) + packetHeaderSize + len(packet)})
		case !inData && !omitted:
			b.kept = append(b.kept, keptRow{o, appendPacket(nil, packet)})
		}
	}
	return inData
}

// emitContractRows emits data, which is a slice of b.data, without the rows that a contract omits.
func (r *Reader) emitContractRows(b *batch, data []byte, o Output) {
	from := cap(b.data) - cap(data)
	end := from + len(data)
	emitUpTo := func(to int) {
		if to > from {
			r.emitSecondary(b.part.table, b.data[from:to], o)
		}
	}
	for _, row := range b.omitted {
		if row.contract == o.Name && row.from >= from && row.to <= end {
			emitUpTo(row.from)
			from = row.to
		}
	}
	emitUpTo(end)
}

// emitMovedRows emits the rows that moved while a blocking snapshot's view was opened. It must precede
// the table's first progress, because a later view does not know them.
func (r *Reader) emitMovedRows(t *table) {
	for _, o := range t.Outputs.All() {
		keys := t.Window.forOutput(o.Name)
		if keys == nil {
			continue
		}
		for _, key := range slices.Sorted(maps.Keys(keys.moved)) {
			rows := *keys.moved[key]
			rows.Table, rows.Meta = t.Table.Table, r.cfg.Meta
			rows.Meta.Micros, rows.Meta.Snapshot = t.micros, event.AnyRow
			r.ready, r.uncommitted = append(r.ready, &rows), true
		}
	}
}

func (r *Reader) emitKeptRows(b *batch) {
	if t := b.part.table; !t.movesEmitted {
		t.movesEmitted = true
		r.emitMovedRows(t)
	}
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
	if err == nil && moves.lost != nil {
		return nil, fmt.Errorf("table %s, binlog %s:%d: cannot publish a row whose key change is dropped: %w; "+
			"remove the option that drops the change until the connector has caught up", r.Table.ID, r.Meta.File, r.Meta.Pos, moves.lost)
	}
	if rows := moves.Rows(); rows != nil {
		return []*event.Rows{r, rows}, err
	}
	return []*event.Rows{r}, err
}
