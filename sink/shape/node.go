package shape

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
)

// Node describes a part of a record: its schema and the source of its value.
type Node struct {
	Schema *Schema
	Source Source // nil for a struct that consists of Parts
	Parts  []*Node
}

// Source is where the value of a node comes from.
//
//sumtype:decl
type Source interface{ isSource() }

// Event holds the data that all rows of an event share.
type Event struct {
	Meta *event.Meta
	Time int64 // processing time, in nanoseconds since the epoch
}

type (
	// Constant is a value that is the same in every record.
	Constant struct{ Value Value }
	// EventInt returns an integer that all rows of an event share, or false for null. If the
	// node's schema is a String, the integer is written in decimal.
	EventInt func(e *Event) (int64, bool)
	// EventString returns a string that all rows of an event share, or false for null.
	EventString func(e *Event) (string, bool)
	// Computed is a [Source] whose function is called for each row.
	Computed func(r *Row) (Value, error)
	// RowNumber is the number of the row within its event.
	RowNumber struct{}
	// Late supplies a change event's "transaction" field (the transaction block). The block
	// holds the order of the change within its transaction, which is known only after encoding.
	// The encoder therefore writes a null that is replaced later.
	//
	// Late.Field selects one field of the block, counting from 1. Zero selects the whole block.
	Late struct{ Field int }
)

// ErrLate is returned if a transform or converter needs the transaction metadata of a change,
// which is known only after the record is encoded.
var ErrLate = problem.New("transform.transaction-block", "cannot use the transaction block here, because it is filled in after the transforms; "+
	"copy it unchanged to a header, or to a field of a JSON, Avro or Protobuf value")

func (*Column) isSource()     {}
func (Constant) isSource()    {}
func (EventInt) isSource()    {}
func (EventString) isSource() {}
func (Computed) isSource()    {}
func (RowNumber) isSource()   {}
func (Late) isSource()        {}

// Image selects one of the row images of a change.
type Image uint8

// Row images.
const (
	After  Image = iota // the row after the change
	Before              // the row before the change
	Key                 // the image that provides the record's key
	// Other applies to an update that changes the key. It is the after image if Key selects the
	// before image, and vice versa.
	Other
	imageCount
)

// Column is a [Source] that reads a value from one column of a row image.
type Column struct {
	Image   Image
	Index   int    // index into the table's columns
	Name    string // field name, for error messages
	Accepts Kinds  // the kinds of row values that Reading supports
	Reading Reading
	// Null is published for SQL NULL and for values that Kafka Connect cannot represent.
	Null Value
	// Misfit is the error to return if the column is NOT NULL and Kafka Connect cannot
	// represent its value. If Misfit is nil, the Null field is published instead.
	Misfit error
	// These fields replace a value that is missing from the row image:
	//   - Given: the default that the server stores if an INSERT omits the column.
	//   - Lost: the placeholder for an unknown value. If it is nil, an unknown value is an
	//     error.
	Given, Lost *Value
}

// Kinds is a set of [event.Kind] values.
type Kinds uint32

// KindsOf returns the set of the listed kinds.
func KindsOf(list ...event.Kind) (k Kinds) {
	for _, kind := range list {
		k |= 1 << kind
	}
	return k
}

// Has reports whether kind is in the set.
func (k Kinds) Has(kind event.Kind) bool { return k&(1<<(kind&31)) != 0 }

// Omits reports whether the column value v is unknown: the row image lacks it, and no server
// default applies.
func (c *Column) Omits(v *event.Value) bool { return isUnknown(v.Kind, c.Given != nil) }

// Value returns the column's value in a row.
func (c *Column) Value(row []event.Value, room *Arena) (Value, error) {
	v := &row[c.Index]
	if c.Accepts.Has(v.Kind) {
		switch read := c.Reading.Read(v, room); {
		case !read.Null():
			return read, nil
		case c.Misfit != nil:
			return Value{}, fmt.Errorf("column %s: %w", c.Name, c.Misfit)
		}
		return c.Null, nil
	}
	switch sub, err := chooseSubstitute(v.Kind, c.Given != nil, c.Lost != nil); {
	case err != nil:
		return Value{}, annotateColumn(err, c.Index, c.Name)
	case sub == useServerDefault:
		return *c.Given, nil
	case sub == usePlaceholder:
		return *c.Lost, nil
	}
	return c.Null, nil
}

// Value evaluates the node for a row.
func (n *Node) Value(r *Row) (Value, error) {
	switch from := n.Source.(type) {
	case *Column:
		return from.Value(r.Images[from.Image], r.Room)
	case Constant:
		return from.Value, nil
	case EventInt:
		switch i, ok := from(r.Event); {
		case !ok:
			return Value{}, nil
		case n.Schema.Kind == String:
			return r.Room.Number(i, appendDigits), nil
		default:
			return Integer(n.Schema.Kind, i), nil
		}
	case EventString:
		if text, ok := from(r.Event); ok {
			return r.Room.Text(text), nil
		}
		return Value{}, nil
	case Computed:
		return from(r)
	case RowNumber:
		return Integer(n.Schema.Kind, r.Number), nil
	case Late:
		if from.Field > 0 {
			return Value{}, ErrLate
		}
		return Value{Kind: Pending}, nil
	}
	s := r.Room.Fields(len(n.Parts))
	for i, part := range n.Parts {
		var err error
		if s.Items[i], err = part.Value(r); err != nil {
			return Value{}, err
		}
	}
	return s, nil
}
