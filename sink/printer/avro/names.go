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
	taken    map[string]bool // the full names in use

	layouts map[layoutKey]int // caches the results of layoutID
	numbers map[string]int    // maps the description of a layout to its ID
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

// assignName returns the record name for a struct, and whether that record is already defined.
// If another record has the name, it appends a number, starting at 2. If byName is true, the
// name alone identifies a record.
//
// Unnamed structs share a record only if they are equal, as in Confluent's converter. Named
// structs share one if their values have the same encoding: for example, two geometry columns
// may differ in their comments.
func (r recordNames) assignName(namespace, name string, s *shape.Schema, byName bool) (assigned string, defined bool) {
	key := recordKey{fullName: qualifyName(namespace, name)}
	if !byName {
		key.layout = r.layoutID(s, s.Name == "")
	}
	if assigned, ok := r.assigned[key]; ok {
		return assigned, true
	}
	assigned = name
	for n := 2; r.taken[qualifyName(namespace, assigned)]; n++ {
		assigned = name + strconv.Itoa(n)
	}
	r.assigned[key], r.taken[qualifyName(namespace, assigned)] = assigned, true
	return assigned, false
}

// layoutID returns the same number for schemas whose non-null values have the same encoding. If
// exact is true, their metadata and defaults must be equal too.
func (r recordNames) layoutID(s *shape.Schema, exact bool) int {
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
		text = fmt.Appendf(text, ";%q %x %d", f.Name, unionOf(f.Schema).value, r.layoutID(f.Schema, exact))
	}
	n, ok := r.numbers[string(text)]
	if !ok {
		n = len(r.numbers)
		r.numbers[string(text)] = n
	}
	r.layouts[layoutKey{s, exact}] = n
	return n
}
