package shape

import (
	"slices"

	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
)

// RejectNull wraps n so that evaluating it fails if n, or one of its fields, is null but has a
// required schema. Transforms can produce such values, and Kafka Connect rejects them. A
// printer calls RejectNull if its output includes a schema or a schema ID.
func (n *Node) RejectNull() *Node { return n.rejectNull(nil) }

// RejectNullFields is like [Node.RejectNull], but checks only the fields of n. It is for
// printers that write a Kafka null if n itself is null.
func (n *Node) RejectNullFields() *Node {
	if n.Source != nil {
		return n
	}
	checked := n
	for i, part := range n.Parts {
		if part = part.rejectNull(&n.Schema.Fields[i]); part == n.Parts[i] {
			continue
		}
		if checked == n {
			checked = &Node{Schema: n.Schema, Parts: slices.Clone(n.Parts)}
		}
		checked.Parts[i] = part
	}
	return checked
}

// rejectNull adds a null check to n. The field argument is the struct field that n represents,
// or nil for a whole key or value. Only constant and computed nodes are checked, because only
// they can be null despite a required schema.
func (n *Node) rejectNull(field *Field) *Node {
	if n.Source == nil {
		return n.RejectNullFields()
	}
	_, computed := n.Source.(Computed)
	if n.Schema.Optional || n.Schema.Default != nil || (!computed && !n.IsNull()) {
		return n
	}
	return &Node{Schema: n.Schema, Source: Computed(func(r *Row) (Value, error) {
		v, err := n.Value(r)
		switch {
		case err != nil || !v.Null() || r.Null: // r.Null: the whole record is a Kafka null
			return v, err
		case field == nil:
			err = problem.New("transform.missing-field", "the key or value is null, but its schema is required (not optional); filter out such records, or extract an optional field")
		default:
			err = problem.Errorf("transform.missing-field", "required field %s is null; change the transform that produces it", field.Name)
		}
		if computed {
			err = rowerror.Mark(err)
		}
		return v, err
	})}
}
