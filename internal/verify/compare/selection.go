package compare

import (
	"maps"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/sink/shape"
)

// selection lists the parts of a key or value that are decoded.
type selection struct {
	schema *shape.Schema
	// structs holds the paths of the structs that contain fields of the row.
	structs [][]string
	fields  []*field
	// members has every known member of these structs. The value is nil for metadata.
	members map[fieldID]*field
	markers []marker
}

// fieldID identifies a member of one of [selection.structs]. The name is empty if the whole key or
// value is a column.
type fieldID struct {
	parent int
	name   string
}

// field is a field that depends only on the row.
type field struct {
	fieldID

	path        []string
	schema      *shape.Schema
	column      int           // the first column that it reads, or -1
	inputs      []int         // all columns that it reads
	source      *shape.Column // nil if a transform converts the value
	distinct    bool          // different values of the column stay different
	isJSON      bool          // MySQL formats the text differently in the binlog
	mayBeBool   bool          // a Boolean or a number, because only DDL distinguishes BOOL from TINYINT(1)
	encoding    encoding      // set only in a value
	placeholder shape.Value   // the value if a row image lacks the column
}

// marker is a constant field that identifies the table or the operation of a record.
type marker struct {
	meaning meaning
	path    []string
	schema  *shape.Schema
	values  []shape.Value // any of them matches
}

// meaning is a set of facts about a record.
type meaning uint8

const (
	ownTable meaning = 1 << iota
	deleted
	truncated
	snapshotRow
)

// selectFields finds the fields of the instrumented key or value n that depend only on the row.
func (t *tracer) selectFields(n *shape.Node) *selection {
	s := &selection{members: map[fieldID]*field{}}
	if n == nil {
		return s
	}
	s.schema = n.Schema
	visitLeaves(n, nil, func(path []string, leaf *shape.Node) {
		in := t.trace(leaf)
		if !in.onlyRow() || len(in.columns) == 0 {
			return
		}
		f := &field{path: path, schema: leaf.Schema, column: in.columns[0], inputs: in.columns, source: copiedColumn(leaf)}
		f.distinct, f.placeholder = t.distinguishes(leaf, f.column), t.evaluateWith(leaf, f.column, event.Value{Kind: event.Absent})
		if last := len(path) - 1; last >= 0 {
			path, f.name = path[:last], path[last]
		}
		f.parent = s.addStruct(n, path)
		s.fields, s.members[f.fieldID] = append(s.fields, f), f
	})
	return s
}

// addStruct selects the struct of n at path, and returns its index. It also selects the enclosing
// structs, because a delete may have null in place of any of them.
func (s *selection) addStruct(n *shape.Node, path []string) int {
	known := len(s.structs)
	index := addPath(&s.structs, path)
	if index < known {
		return index
	}
	parent := nodeAt(n, path)
	for i := range parent.Parts {
		s.members[fieldID{index, parent.Schema.Fields[i].Name}] = nil
	}
	if len(path) > 1 {
		s.addStruct(n, path[:len(path)-1])
	}
	return index
}

// selectConstants also selects the fields of a contract whose column does not exist.
func (s *selection) selectConstants(n *shape.Node) {
	for _, member := range nodeAt(n, s.structs[0]).Schema.Fields {
		if id := (fieldID{0, member.Name}); s.members[id] == nil {
			f := &field{fieldID: id, schema: member.Schema, column: -1}
			s.fields, s.members[id] = append(s.fields, f), f
		}
	}
}

// withAlias returns a copy of s in which the top-level field f also has the given id.
func (s *selection) withAlias(id fieldID, f *field) *selection {
	c := *s
	c.schema, c.members = new(*s.schema), maps.Clone(s.members)
	c.schema.Fields, c.members[id] = append(slices.Clip(s.schema.Fields), shape.Field{Name: id.name, Schema: f.schema}), f
	return &c
}

// lookup returns the definition of a decoded member, which is nil if the current records lack it.
// compared is false for metadata, including that of other releases and configurations.
func (s *selection) lookup(id fieldID) (f *field, compared bool) {
	if f, known := s.members[id]; known {
		return f, f != nil
	}
	if len(s.structs[id.parent]) > 0 {
		return nil, true
	}
	if _, flattened := s.members[fieldID{id.parent, "op"}]; flattened && strings.HasPrefix(s.fields[0].name, "after") {
		return nil, strings.HasPrefix(id.name, "after")
	}
	return nil, !strings.HasPrefix(id.name, "__")
}

// hasFields reports whether the instrumented node n computes the selected fields from the same
// columns. If anyImage is false, it must not read the before image.
func (s *selection) hasFields(t *tracer, n *shape.Node, anyImage bool) bool {
	return !slices.ContainsFunc(s.fields, func(f *field) bool {
		leaf := nodeAt(n, f.path)
		in := t.trace(leaf)
		return in.event || (in.before && !anyImage) || !slices.Contains(in.columns, f.column) || leaf.Schema.Kind != f.schema.Kind
	})
}

// lacksRow reports whether the value n has null in place of the row.
func (s *selection) lacksRow(n *shape.Node) bool {
	row := nodeAt(n, s.structs[0])
	return n == nil || (row != nil && row.IsNull())
}

// markOperation adds a marker for a constant that distinguishes the value n from all others. It
// returns false if there is none.
func (s *selection) markOperation(m meaning, n *shape.Node, others []*shape.Node) (found bool) {
	visitConstants(n, func(path []string, leaf *shape.Node, v shape.Value) {
		ambiguous := slices.ContainsFunc(others, func(other *shape.Node) bool {
			if other = nodeAt(other, path); other == nil {
				return true
			}
			w, constant := other.Known()
			return !constant || w.Equal(&v)
		})
		if !found && !ambiguous {
			found, s.markers = true, append(s.markers, marker{m, path, leaf.Schema, []shape.Value{v}})
		}
	})
	return found
}

// tableIdentity returns the encoded values of markers that identify a table.
func tableIdentity(markers []marker) string {
	var identity []byte
	for _, m := range markers {
		identity = m.values[0].Append(identity)
	}
	return string(identity)
}

// visitConstants calls visit for each constant string or Boolean below n.
func visitConstants(n *shape.Node, visit func(path []string, leaf *shape.Node, v shape.Value)) {
	visitLeaves(n, nil, func(path []string, leaf *shape.Node) {
		if v, _ := leaf.Known(); v.Kind == shape.String || v.Kind == shape.Boolean {
			visit(path, leaf, v)
		}
	})
}
