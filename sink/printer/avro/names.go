package avro

import (
	"fmt"
	"strconv"

	"cdcd/sink/shape"
)

// recordNames assigns names to the record types in one Avro schema. Avro allows only one
// definition per name, so different Kafka Connect structs need different names.
type recordNames struct {
	assigned map[recordKey]string
	taken    map[string]bool // the full names in use

	layouts map[layoutKey]int // caches the results of layoutID
	numbers map[string]int    // IDs assigned by layoutID, keyed by a schema's fingerprint
}

// recordKey identifies an Avro record type. Kafka Connect structs with equal keys use the same
// type.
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

// assignName returns the name of the Avro record type for a Kafka Connect struct, and whether
// that type is already defined. If a different type has the name, a number is appended: Value,
// Value2, Value3.
//
// Two structs that request the same name share one type in these cases:
//   - byName is true.
//   - Both have no Kafka Connect name and their schemas are equal, as in Confluent's converter.
//   - Both are named and have the same binary encoding. An example is two geometry columns that
//     differ only in their comments.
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

// layoutID returns an ID for a schema's binary encoding. Two schemas get the same ID if they
// encode non-null values identically. With exact=true, their metadata and defaults must be
// equal too.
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
