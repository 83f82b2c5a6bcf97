package snapshot

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ErrWindow means that rows changed while a snapshot read was starting or running, and cdcd
// cannot determine whether the read saw those changes. A retry in a new transaction may
// succeed.
var ErrWindow = problem.Kind{Code: "snapshot.restarted", Retry: problem.Always, Class: problem.Snapshot}.
	New("cannot determine which concurrent changes the snapshot contains")

// Window collects from the binlog the keys of the rows that changed while a consistent-snapshot
// transaction was starting. The snapshot may or may not see those changes, so it skips the
// rows for which the stream writes a record. A Window is not safe for concurrent use.
type Window struct {
	// Outputs may be nil if no table has a contract and the stream drops no change.
	Outputs OutputsFunc
	// PublishesMoves means that the stream publishes [MovedRows]. Otherwise such a row may make
	// the table's keys unknown.
	PublishesMoves bool

	tables map[schema.ID]*ChangedKeys
	open   map[schema.ID]*ChangedKeys // keys changed by the current, uncommitted binlog transaction
}

// ChangedKeys holds the keys of one table's rows that changed concurrently with a snapshot
// read.
type ChangedKeys struct {
	// keys is indexed by [Key.mapKey], and in an initial snapshot also by [Record.mapKey]. It is nil if
	// not all keys could be recorded. No effect is unchanged, moved or vacated.
	keys map[string]changeEffect
	// recordKeys holds the [Record.mapKey] of each dropped insert or delete, if the record key is custom.
	recordKeys map[string]string
	// unknown means that the set is unusable: a changed row had no key or only a partial image,
	// or there were too many keys.
	unknown bool
	// outputs holds the subset for each output, and size the bytes of the row events. Both are set only
	// for a table with contracts.
	outputs map[string]*ChangedKeys
	size    int
	// moved holds the rows that the Reader publishes in place of moved rows, by their new key.
	moved     map[string]*event.Rows
	movedSize int
}

// maxTouched limits the changed keys recorded per table, which use about 100 bytes each. If
// more rows change, the snapshot read must be retried in a new transaction.
const maxTouched = 300_000

// maxKeptBytes limits the changes of a table with several outputs while a view is opened, because
// a batch may have to keep all of those rows.
const maxKeptBytes = 64 << 20

// Add processes one binlog item. It records the keys of changed rows, and keeps them if their
// transaction commits.
func (w *Window) Add(item event.Item) error {
	switch i := item.(type) {
	case event.Begin, event.Rollback:
		w.open = nil
	case *event.Rows:
		return w.addRows(i)
	case event.Commit:
		w.commitOpen()
	}
	return nil
}

// commitOpen adds the keys changed by the binlog transaction that just committed to w.tables.
func (w *Window) commitOpen() {
	for id, t := range w.open {
		ensureTouched(&w.tables, id).Merge(t)
	}
	w.open = nil
}

func newChangedKeys() *ChangedKeys { return &ChangedKeys{keys: map[string]changeEffect{}} }

func ensureTouched[K comparable](in *map[K]*ChangedKeys, id K) *ChangedKeys {
	if *in == nil {
		*in = map[K]*ChangedKeys{}
	}
	if (*in)[id] == nil {
		(*in)[id] = newChangedKeys()
	}
	return (*in)[id]
}

func (w *Window) addRows(r *event.Rows) (err error) {
	var outputs *Outputs
	if w.Outputs != nil {
		if outputs, err = w.Outputs(r.Table); err != nil {
			return err
		}
	}
	t := ensureTouched(&w.open, r.Table.ID)
	if outputs == nil {
		return w.addKeys(t, r, Output{})
	}
	t.size += r.Size
	for _, o := range *outputs {
		added := newChangedKeys()
		switch err := w.addKeys(added, o.CopyRows(r), o); {
		case errors.Is(err, errSkipped):
			continue
		case err != nil:
			return err
		}
		t.Merge(added)
		if o.Name != "" {
			ensureTouched(&t.outputs, o.Name).Merge(added)
		}
	}
	return nil
}

// addKeys adds to t the keys of the changes that affect the snapshot of an output.
func (w *Window) addKeys(t *ChangedKeys, r *event.Rows, o Output) error {
	keys, keyed := newKeyCodec(r.Table)
	if !keyed && !o.IsContract() {
		t.markKeysUnknown()
	}
	c := classifier{Output: o, rows: r, keys: keys, marker: event.AnyRow}
	if w.PublishesMoves {
		c.marker = event.IncrementalRead
	}
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for !t.unknown {
		more, err := c.nextChange(before, after)
		if !more || err != nil {
			return err
		}
		switch err := w.addChange(t, &c, before, after); {
		case err == nil:
		case r.Partial, errors.Is(err, errEncode):
			t.markKeysUnknown()
		default:
			return problem.Locatef("table %s: %w", r.Table.ID, err)
		}
	}
	return nil
}

// addChange records the keys of one row change.
func (w *Window) addChange(t *ChangedKeys, c *classifier, before, after []event.Value) error {
	op, err := c.rows.Shown(before, after)
	if err != nil {
		return err
	}
	effect, err := c.classifyChange(op, before, after)
	if effect == unchanged || err != nil {
		return err
	}
	initial := c.Encode != nil && c.InitialViews > 0
	if initial && c.hasCustomKey() {
		t.addRecords(c, effect)
	}
	switch {
	case initial && (effect == vacated || (effect == moved && !c.keys.differ(before, after))):
		return nil // the snapshot row precedes every streamed record
	case initial && effect == moved && c.InitialViews == 1:
		effect = contested // one view contains the row under exactly one of its keys
	// An initial snapshot must publish a row with its key range; see [ChangeFilter].
	case effect == moved && !w.PublishesMoves && (c.Encode == nil || c.InitialViews > 0), len(c.keys.parts) == 0:
		t.markKeysUnknown()
		return nil
	case effect != inserted && op != event.Delete && !c.isComplete(after):
		return errPartial
	}
	var key Key
	for _, row := range rowImages(op, before, after) {
		if key, err = c.keys.keyOf(row); err != nil {
			return err
		}
		t.add(key.mapKey(), effect)
	}
	switch {
	case (effect == deleted || effect == inserted) && c.hasCustomKey() && c.is != nil:
		t.addRecordKey(key.mapKey(), c.is.mapKey())
	case effect == moved && !w.PublishesMoves: // a blocking snapshot
		r := c.newSnapshotRows([]rowChange{{after: cloneRow(after)}})
		r.Size = rowBytes(after)
		t.addMoved(key.mapKey(), r)
	}
	return nil
}

// isFullImage reports whether a binlog row image is complete enough to replace the snapshot
// row. Only generated columns may be missing, because MariaDB 11.8 and later log them only for
// inserts.
func isFullImage(t *schema.Table, row []event.Value) bool {
	for i := range row {
		if k := row[i].Kind; (k == event.Absent || k == event.Default) && !t.Columns[i].Generated {
			return false
		}
	}
	return true
}

// rowImages returns the row images that apply to op: before, after or both. It returns nil if
// op is 0. [event.Rows.Shown] returns 0 for a change to a history row of a system-versioned
// table.
func rowImages(op event.Op, before, after []event.Value) [][]event.Value {
	switch op {
	case 0:
		return nil
	case event.Delete:
		return [][]event.Value{before}
	case event.Update:
		return [][]event.Value{before, after}
	case event.Create, event.Read, event.Truncate:
	}
	return [][]event.Value{after}
}

// Of returns the keys of a table's changed rows, or nil if there are none. It returns ErrWindow
// if they could not all be recorded.
func (w *Window) Of(id schema.ID) (*ChangedKeys, error) {
	t := w.tables[id]
	if t != nil && (t.unknown || (len(t.outputs) > 1 && t.size > maxKeptBytes)) {
		return nil, fmt.Errorf("%w: rows of %s changed while the snapshot's transaction was starting", ErrWindow, id)
	}
	return t, nil
}

// Touched returns a table's changed keys even if the set is incomplete, or nil if there are
// none.
func (w *Window) Touched(id schema.ID) *ChangedKeys { return w.tables[id] }

// add records the next change of a key. A written record outweighs later dropped changes, because the
// snapshot row may be older than that record. Above maxTouched keys, add discards them all and marks
// the set as incomplete.
func (t *ChangedKeys) add(key string, effect changeEffect) {
	if t.unknown {
		return
	}
	delete(t.moved, key)
	switch old := t.keys[key]; {
	case old == contested && effect.omits(), old.omits() && effect == contested:
		t.markKeysUnknown() // the view may have either of two rows under the key
		return
	case old == written, old == contested:
		effect = old
	case effect == moved, effect == vacated:
		effect = written
	}
	t.keys[key] = effect
	if len(t.keys) > maxTouched {
		t.markKeysUnknown()
	}
}

// addRecords records the record keys of the change that c has classified for an initial snapshot. If
// a dropped update takes a key, a streamed record or another view's row could replace its snapshot row.
func (t *ChangedKeys) addRecords(c *classifier, effect changeEffect) {
	for i := range c.records {
		t.add(c.records[i].mapKey(), written)
	}
	if (effect != moved && effect != vacated) || (c.was != nil && c.is != nil && *c.was == *c.is) {
		return
	}
	if c.was != nil && c.InitialViews > 1 {
		t.add(c.was.mapKey(), deleted)
	}
	if c.is != nil {
		t.add(c.is.mapKey(), contested)
	}
}

// addRecordKey records the record key of a dropped insert or delete. It must follow add. An insert with
// another record key cancels no delete, because the view may have the deleted row.
func (t *ChangedKeys) addRecordKey(key, record string) {
	if old, ok := t.recordKeys[key]; ok && old != record {
		t.add(key, written)
	}
	if t.unknown {
		return
	}
	if t.recordKeys == nil {
		t.recordKeys = map[string]string{}
	}
	t.recordKeys[key] = record
}

// addMoved records the row that has moved to a key. It must follow add. Above maxMovedBytes, it marks
// the set as incomplete.
func (t *ChangedKeys) addMoved(key string, r *event.Rows) {
	if t.movedSize += r.Size; t.unknown || t.movedSize > maxMovedBytes {
		t.markKeysUnknown()
		return
	}
	if t.moved == nil {
		t.moved = map[string]*event.Rows{}
	}
	t.moved[key] = r
}

// markKeysUnknown discards the keys and marks the set as incomplete, so that using it fails
// with ErrWindow.
func (t *ChangedKeys) markKeysUnknown() {
	t.unknown, t.keys, t.recordKeys, t.moved = true, nil, nil, nil
}

// Merge adds the later changes in other to t and returns t. If t is nil, it allocates a new set as
// needed.
func (t *ChangedKeys) Merge(other *ChangedKeys) *ChangedKeys {
	if other == nil {
		return t
	}
	if t == nil {
		t = newChangedKeys()
	}
	for key, effect := range other.keys {
		t.add(key, effect)
	}
	for key, record := range other.recordKeys {
		t.addRecordKey(key, record)
	}
	for key, r := range other.moved {
		t.addMoved(key, r)
	}
	if other.unknown {
		t.markKeysUnknown()
	}
	for name, keys := range other.outputs {
		ensureTouched(&t.outputs, name).Merge(keys)
	}
	t.size += other.size
	return t
}

// forOutput returns the changes that affect an output. t may be nil.
func (t *ChangedKeys) forOutput(name string) *ChangedKeys {
	if t == nil || name == "" {
		return t
	}
	return t.outputs[name]
}

// Size returns the number of recorded keys.
func (t *ChangedKeys) Size() int { return len(t.keys) }

// hasKeys reports whether the set is non-empty. The result is meaningful only for a complete
// set, such as one returned by [Window.Of].
func (t *ChangedKeys) hasKeys() bool { return t != nil && len(t.keys) > 0 }

func (t *ChangedKeys) contains(k Key) bool {
	if !t.hasKeys() {
		return false
	}
	_, ok := t.keys[k.mapKey()]
	return ok
}

// omits reports whether the snapshot must omit the row with the given [Key.mapKey]. t may be nil.
func (t *ChangedKeys) omits(key string) bool {
	return t != nil && t.keys[key].omits()
}

func (e changeEffect) omits() bool { return e == written || e == deleted }

// OmitsRows reports whether the snapshot may omit a row for which the stream writes a record. t may be nil.
func (t *ChangedKeys) OmitsRows() bool {
	return t != nil && slices.Contains(slices.Collect(maps.Values(t.keys)), written)
}

// mapKey returns the key as a single string.
func (k Key) mapKey() string { return strings.Join(k, "\x00") }
