package activity

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/schema"
)

const (
	maxSchemaChanges = 20
	maxChangeBytes   = 512
)

// SchemaWatcher records the DDL of one stream. It is not safe for concurrent use.
type SchemaWatcher struct {
	recorder *Recorder
	capture  func(schema.ID) bool
	columns  func(*schema.Table) []int   // nil names every column
	tables   map[schema.ID]*schema.Table // the captured tables
}

// WatchSchema returns a watcher for a stream that starts with the given definitions.
func (r *Recorder) WatchSchema(tables []*schema.Table, capture func(schema.ID) bool) *SchemaWatcher {
	w := &SchemaWatcher{recorder: r, capture: capture, tables: map[schema.ID]*schema.Table{}}
	for _, t := range tables {
		if capture(t.ID) {
			w.tables[t.ID] = t
		}
	}
	return w
}

// OnlyColumns makes w name only the published columns and their indexes, because guests may read
// the changes. It returns w.
func (w *SchemaWatcher) OnlyColumns(published func(*schema.Table) []int) *SchemaWatcher {
	w.columns = published
	return w
}

// RecordDDL records how a statement changed the captured tables, unless it is already listed.
func (w *SchemaWatcher) RecordDDL(d *event.DDL) {
	position := fmt.Sprintf("%s:%d", d.Meta.File, d.Meta.Pos)
	if d.Meta.Txn != nil {
		position = cmp.Or(d.Meta.Txn.GTID, position)
	}
	for _, ch := range d.Changes {
		if id, text := w.describeChange(ch); text != "" && w.capture(id) {
			w.recorder.addSchemaChange(status.SchemaChange{
				Time: time.UnixMicro(d.Meta.Micros), Table: TableLabel(id), Change: status.Shorten(text, maxChangeBytes), Position: position,
			})
		}
	}
	// Updating last compares the new table of an online schema change with the one it replaces.
	for _, ch := range d.Changes {
		for _, t := range ch.Stored() {
			delete(w.tables, t.ID)
			if !t.Dropped && w.capture(t.ID) {
				w.tables[t.ID] = t
			}
		}
	}
}

func (r *Recorder) addSchemaChange(c status.SchemaChange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !slices.Contains(r.changes, c) {
		r.changes = prepend(r.changes, c, maxSchemaChanges)
	}
}

// describeChange returns the table under which to list a change. The text is "" if the change
// affects no table definition.
func (w *SchemaWatcher) describeChange(ch schema.Change) (id schema.ID, text string) {
	switch ch.Kind {
	case schema.Created:
		text = "created table"
	case schema.Altered:
		text = cmp.Or(strings.Join(w.compareTables(w.tables[ch.ID], ch.Table), ", "), "altered table")
	case schema.Renamed:
		if !w.capture(ch.ID) {
			return ch.Previous, "renamed to " + TableLabel(ch.ID)
		}
		differences := w.compareTables(cmp.Or(w.tables[ch.ID], w.tables[ch.Previous]), ch.Table)
		text = strings.Join(slices.Insert(differences, 0, "renamed from "+TableLabel(ch.Previous)), ", ")
	case schema.Dropped:
		if !ch.Absent {
			text = "dropped table"
		}
	case schema.Lost:
		text = "changed by an unsupported statement"
	case schema.Truncated, schema.DatabaseChanged, schema.SequenceChanged:
	}
	return ch.ID, text
}

// compareTables lists the differences by name only, because defaults, comments and ENUM members
// are literals. A renamed column appears as removed and added.
func (w *SchemaWatcher) compareTables(before, after *schema.Table) []string {
	if before == nil {
		return nil
	}
	if w.columns != nil {
		// A version that violates a contract publishes nothing, but its columns were not removed.
		published := map[string]bool{}
		for _, t := range []*schema.Table{before, after} {
			for _, i := range w.columns(t) {
				published[t.Columns[i].Name] = true
			}
		}
		before, after = publishedPart(before, published), publishedPart(after, published)
	}
	return slices.Concat(
		compareByName(before.Columns, after.Columns, func(c schema.Column) string { return "column " + c.Name }),
		compareByName(before.Indexes, after.Indexes, func(i schema.Index) string { return "index " + i.Name }),
	)
}

// publishedPart returns the published columns of t, and the indexes that have no others. An index
// is often named after its first column.
func publishedPart(t *schema.Table, published map[string]bool) *schema.Table {
	hidden := func(column string) bool {
		i := t.Column(column) // an index may spell the name in another case
		return i < 0 || !published[t.Columns[i].Name]
	}
	return &schema.Table{
		Columns: slices.DeleteFunc(slices.Clone(t.Columns), func(c schema.Column) bool { return hidden(c.Name) }),
		Indexes: slices.DeleteFunc(slices.Clone(t.Indexes), func(i schema.Index) bool { return slices.ContainsFunc(i.Columns, hidden) }),
	}
}

func compareByName[T any](before, after []T, name func(T) string) (differences []string) {
	remaining := map[string]T{}
	for _, item := range before {
		remaining[name(item)] = item
	}
	for _, item := range after {
		if old, ok := remaining[name(item)]; !ok {
			differences = append(differences, "added "+name(item))
		} else if !reflect.DeepEqual(old, item) {
			differences = append(differences, "changed "+name(item))
		}
		delete(remaining, name(item))
	}
	for _, item := range before {
		if _, ok := remaining[name(item)]; ok {
			differences = append(differences, "removed "+name(item))
		}
	}
	return differences
}
