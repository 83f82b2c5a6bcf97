package transform

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/sink/shape"
)

// Record is a record of one kind, before there is a row.
type Record struct {
	Topic      string
	Key, Value *shape.Node // nil: null, without a schema
	Headers    []Header
	Partition  *shape.Node // an Int32; nil, or null in a row: the key decides
	Timestamp  *shape.Node // an Int64 in milliseconds; nil: the time of sending
	Deleted    *shape.Node // the delete that a tombstone follows; nil where its headers are its own

	predicateErr error // set by a Predicate that failed, which has no error result
}

// Header is a header of a record.
type Header struct {
	Name  string
	Value *shape.Node
}

// Header returns the last header of that name, nil where there is none.
func (r *Record) Header(name string) *shape.Node {
	for _, h := range slices.Backward(r.Headers) {
		if h.Name == name {
			return h.Value
		}
	}
	return nil
}

// IsTombstone tells whether the record has no value.
func (r *Record) IsTombstone() bool { return r.Value == nil || r.Value.IsNull() }

// IsEnvelope tells whether the value is a change as Debezium writes it.
// Source: Envelope.isEnvelopeSchema.
func (r *Record) IsEnvelope() bool {
	return r.Value != nil && strings.HasSuffix(r.Value.Schema.Name, ".Envelope")
}

// Transform is a step of a chain. It may change the record, but not the nodes that it
// finds there: other kinds of records have them, too.
type Transform interface {
	// Apply returns false for a record that is dropped.
	Apply(c *Context, r *Record) (keep bool, err error)
}

// Context has the answers to what a chain asks of a row.
type Context struct {
	Answers []shape.Value
	// Asked is the first question without an answer.
	Asked shape.Computed
	// RoutedBy is the name of the last step that changed the topic.
	RoutedBy string

	log        *zap.Logger // the step's logger
	legacyKeys bool        // the step must give the keys and partitions of release 0.2
}

// errAsked ends a chain that waits for an answer.
var errAsked = errors.New("a transform asks for a value of the row")

// Ask returns what a row has. The record is compiled for each answer that rows give, so
// there should be few of them.
func (c *Context) Ask(question shape.Computed) (shape.Value, error) {
	if len(c.Answers) == 0 {
		c.Asked = question
		return shape.Value{}, errAsked
	}
	answer := c.Answers[0]
	c.Answers = c.Answers[1:]
	return answer, nil
}

// AskNode is Ask for the value of a node, which is not asked where it is known.
func (c *Context) AskNode(n *shape.Node) (shape.Value, error) {
	if v, ok := n.Known(); ok {
		return v, nil
	}
	return c.Ask(n.Value)
}

// Step is a transform and when it applies.
type Step struct {
	Name      string // of the property transforms, for errors
	Transform Transform
	Predicate Predicate // nil: always
	Negate    bool

	log        *zap.Logger
	legacyKeys bool // see [Chain.KeepLegacyKeys]
}

// Predicate tells whether a step applies to a record.
type Predicate func(r *Record) bool

// Chain is transforms in their order.
type Chain []Step

// Logged returns the chain with a place for what its steps have to say. They say it when a
// kind of records is compiled, and not for each row.
func (chain Chain) Logged(log *zap.Logger) Chain {
	logged := slices.Clone(chain)
	for i := range logged {
		logged[i].log = log.With(zap.String("transform", logged[i].Name))
	}
	return logged
}

// Apply runs the chain. The record is dropped when keep is false. When c.Asked is set
// nothing is decided yet.
//
// An error that a row causes later, in a computed field or in c.Asked, is a [StepError] too. It
// names the output field, so a transform adds only the cause, and any other field that it read.
func (chain Chain) Apply(c *Context, r *Record) (keep bool, err error) {
	var errs rowErrors
	for i := range chain {
		s := &chain[i]
		errs.begin(s.Name, r)
		switch keep, err = s.apply(c, r); {
		case c.Asked != nil:
			c.Asked = annotate(c.Asked, s.Name, "")
			return false, nil
		case err != nil:
			return false, &StepError{Name: s.Name, Err: err}
		case !keep:
			return false, nil
		}
		errs.annotateRecord(r)
	}
	return true, nil
}

func (s *Step) apply(c *Context, r *Record) (keep bool, err error) {
	if err := s.prepareNulls(c, r); err != nil {
		return false, err
	}
	if skip := s.Predicate != nil && s.Predicate(r) == s.Negate; skip || r.predicateErr != nil {
		return true, r.predicateErr
	}
	c.log, c.legacyKeys = cmp.Or(s.log, zap.NewNop()), s.legacyKeys
	s.unhoistNulls(r)
	input := *r
	if keep, err = s.Transform.Apply(c, r); !keep || err != nil {
		return false, err
	}
	if r.Topic != input.Topic {
		c.RoutedBy = s.Name
	}
	return true, checkFieldNames(&input, r)
}

// StepError is about a record that a transform does not take.
type StepError struct {
	Name string
	Err  error
}

func (e *StepError) Error() string { return "transforms." + e.Name + ": " + e.Err.Error() }

func (e *StepError) Unwrap() error { return e.Err }
