package avro

import (
	"fmt"
	"strconv"

	"cdcd/sink/shape"
)

// recordNames assigns the names of the records in one schema. Avro defines a name once and
// refers to it afterwards, so structs that differ need different names.
type recordNames struct {
	assigned map[recordKey]string
	taken    map[string]bool // by full name

	layouts map[layoutKey]int // caches layout
	numbers map[string]int    // by the description of a layout
}

// recordKey identifies the structs that share a record.
type recordKey struct {
	fullName string
	layout   int
}

type layoutKey struct {
	schema *shape.Schema
	exact  bool
}

func newRecordNames() recordNames {
	return recordNames{assigned: map[recordKey]string{}, taken: map[string]bool{}, layouts: map[layoutKey]int{}, numbers: map[string]int{}}
}

// assign returns the record name for a struct, and whether that record is already defined. A
// name that another record has gets a number, from 2. With byName, only the name identifies
// a record.
//
// Structs without a name share a record only if they are equal, as in Confluent's converter.
// Named structs share one if their values are read alike: two geometry columns may differ in
// their comments.
func (r recordNames) assign(namespace, name string, s *shape.Schema, byName bool) (assigned string, defined bool) {
	key := recordKey{fullName: qualify(namespace, name)}
	if !byName {
		key.layout = r.layout(s, s.Name == "")
	}
	if assigned, ok := r.assigned[key]; ok {
		return assigned, true
	}
	assigned = name
	for n := 2; r.taken[qualify(namespace, assigned)]; n++ {
		assigned = name + strconv.Itoa(n)
	}
	r.assigned[key], r.taken[qualify(namespace, assigned)] = assigned, true
	return assigned, false
}

// layout returns a number that is equal for schemas whose non-null values are read alike. With
// exact, their metadata and defaults must be equal too.
func (r recordNames) layout(s *shape.Schema, exact bool) int {
	if n, ok := r.layouts[layoutKey{s, exact}]; ok {
		return n
	}
	text := fmt.Appendf(nil, "%d %d", s.Kind, s.Scale())
	if exact || s.Kind != shape.Struct {
		text = strconv.AppendQuote(text, s.Name)
	}
	if exact {
		text = fmt.Appendf(text, "%d %q %v", s.Version, s.Params, s.Default)
		if s.Doc != nil {
			text = strconv.AppendQuote(text, *s.Doc)
		}
	}
	parts := s.Fields
	if s.Items != nil {
		parts = []shape.Field{{Schema: s.Items}}
	}
	for _, f := range parts {
		text = fmt.Appendf(text, ";%q %x %d", f.Name, unionOf(f.Schema).value, r.layout(f.Schema, exact))
	}
	n, ok := r.numbers[string(text)]
	if !ok {
		n = len(r.numbers)
		r.numbers[string(text)] = n
	}
	r.layouts[layoutKey{s, exact}] = n
	return n
}
