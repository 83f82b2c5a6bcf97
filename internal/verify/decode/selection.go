package decode

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/sink/shape"
)

// Special values of selection.path.
const (
	noPath   = -1 // only some members are selected
	dataPath = -2 // the data of a CloudEvent, which is decoded in a second step
)

// maxDepth limits the nesting of values.
const maxDepth = 1000

// selection is a node in the tree of paths. The members of a struct with a selection become fields
// of the result. If its selection is nil, the struct becomes one Composite.
type selection struct {
	path     int // the index of the path that ends here
	children map[string]*selection
	steps    []step
}

func newSelection() *selection { return &selection{path: noPath, children: map[string]*selection{}} }

// add returns the node at path, and creates it if necessary.
func (s *selection) add(path ...string) *selection {
	for _, name := range path {
		if s.children[name] == nil {
			s.children[name] = newSelection()
		}
		s = s.children[name]
	}
	return s
}

// member returns the selection for a member, and reports whether the member must be read.
func (s *selection) member(name string) (child *selection, needed bool) {
	if s == nil || len(s.children) == 0 {
		return nil, true
	}
	child = s.children[name]
	return child, child != nil || s.path != noPath
}

// mark holds the lengths of a decoder's buffers at the start of a struct, map or array.
type mark struct{ fields, buf int }

// beginNested starts a struct, map or array. The caller adds the members, and then calls
// [Decoder.endStruct] or [Decoder.endArray].
func (d *Decoder) beginNested() mark {
	if d.depth++; d.depth > maxDepth {
		d.fail("it is nested too deeply")
	}
	return mark{len(d.fields), len(d.buf)}
}

// addMember adds a value that was read with the selection child to the struct with the selection sel.
func (d *Decoder) addMember(sel, child *selection, m member, v Value) {
	switch {
	case child != nil:
		d.finishPath(child, m.dataType, v)
	case sel != nil:
		d.fields = append(d.fields, Field{sel.path, m.name, Type{m.dataType}, v})
	default:
		d.fields = append(d.fields, Field{Name: m.name, Value: v})
	}
}

func (d *Decoder) addItem(v Value) { d.fields = append(d.fields, Field{Value: v}) }

// finishPath adds the value at the end of a path, unless its members have been added.
func (d *Decoder) finishPath(sel *selection, t *dataType, v Value) {
	if sel.path == noPath {
		return
	}
	if v.Kind != Composite || v.Bytes != nil {
		d.fields = append(d.fields, Field{Path: sel.path, Type: Type{t}, Value: v})
	}
	if sel.path != dataPath {
		d.remaining--
	}
}

// endStruct returns a struct or map. If sel is not nil, the members stay in the result, and the
// Composite has no bytes.
func (d *Decoder) endStruct(sel *selection, start mark) Value {
	if sel != nil {
		d.depth--
		return Value{Kind: Composite}
	}
	slices.SortStableFunc(d.fields[start.fields:], func(a, b Field) int { return strings.Compare(a.Name, b.Name) })
	return d.joinMembers(start, '{', '}')
}

func (d *Decoder) endArray(start mark) Value { return d.joinMembers(start, '[', ']') }

// joinMembers replaces the members since start with one Composite.
func (d *Decoder) joinMembers(start mark, opening, closing byte) Value {
	d.depth--
	end := len(d.buf)
	d.buf = append(d.buf, opening)
	for i, f := range d.fields[start.fields:] {
		if i > 0 {
			d.buf = append(d.buf, ',')
		}
		if opening == '{' {
			d.buf = append(shape.AppendQuoted(d.buf, f.Name), ':')
		}
		d.buf = f.Value.appendJSON(d.buf)
	}
	d.buf = append(slices.Delete(d.buf, start.buf, end), closing)
	d.fields = d.fields[:start.fields]
	return Value{Composite, d.buf[start.buf:]}
}

// findMember returns the named member of a struct or map. i is its probable index.
func (d *Decoder) findMember(t *dataType, i int, name []byte) member {
	if i < len(t.members) && t.members[i].name == string(name) {
		return t.members[i]
	}
	if i, ok := t.indexes[string(name)]; ok {
		return t.members[i]
	}
	text, ok := d.names.entries[string(name)]
	if !ok {
		text = string(name)
		d.names.put(text, text, len(text))
	}
	return member{text, d.itemType(t)}
}

func (d *Decoder) itemType(t *dataType) *dataType { return cmp.Or(t.items, &d.unknown) }
