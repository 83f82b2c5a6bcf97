package transform

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/sink/shape"
)

// Record is the template for all records of one kind of change, independent of any row.
type Record struct {
	Topic      string
	Key, Value *shape.Node // nil means null without a schema
	Headers    []Header
	Partition  *shape.Node // an Int32; if nil or null, the key selects the partition
	Timestamp  *shape.Node // an Int64 in milliseconds; nil uses the send time
	// Deleted is set only for a tombstone, and holds the value of the preceding delete event.
	// In Kafka Connect these two records share one header list. A transform that copies the
	// list ends the sharing, and sets Deleted to nil.
	Deleted *shape.Node

	predicateErr error // error from a Predicate, whose signature has no error result
}

// Header is a header of a record.
type Header struct {
	Name  string
	Value *shape.Node
}

// Header returns the value of the last header with the given name, or nil.
func (r *Record) Header(name string) *shape.Node {
	for _, h := range slices.Backward(r.Headers) {
		if h.Name == name {
			return h.Value
		}
	}
	return nil
}

// IsTombstone reports whether the record's value is null.
func (r *Record) IsTombstone() bool { return r.Value == nil || r.Value.IsNull() }

// IsEnvelope reports whether the value is a Debezium change event, like Debezium's
// Envelope.isEnvelopeSchema.
func (r *Record) IsEnvelope() bool {
	return r.Value != nil && strings.HasSuffix(r.Value.Schema.Name, ".Envelope")
}

// Transform is a single message transform. It may modify the [Record], but must copy any
// [shape.Node] that it changes, because other records share the nodes.
type Transform interface {
	// Apply returns false for a record that is dropped.
	Apply(c *Context, r *Record) (keep bool, err error)
}

// Context holds the state of one run of a chain. Answers contains the row values that
// successive calls to [Context.Ask] return.
type Context struct {
	Answers []shape.Value
	// Asked is set if a transform needs a row value that is not in Answers. The caller
	// evaluates it on the row, appends the result to the answers, and runs the chain again.
	Asked shape.Computed
	// RoutedBy is the name of the last step that changed the topic.
	RoutedBy string
	// RowTopic is the last topic that a step chose by a row value, or nil. Later steps may rename it.
	RowTopic *string
	// SchemaFromRow is true if a step inferred a schema from a row value.
	SchemaFromRow bool

	log        *zap.Logger // the step's logger
	legacyKeys bool        // the step must produce the keys and partitions of release 0.2
	unwrapped  bool        // the record is a tombstone that ExtractNewRecordState kept in place of its delete

	observe func(s *Step, input *Record, applies bool) // set by [Chain.Explore]
}

// errNeedsRowValue interrupts a chain until the caller supplies a row value.
var errNeedsRowValue = errors.New("the transform's result depends on a value in the row")

// Ask returns a row value that a transform needs in order to choose the record's structure or
// topic. The value is the next entry of c.Answers. If no entry is left, Ask stores its argument
// in c.Asked and returns an error, so that the chain's caller can compute the value.
//
// Use Ask only if there are few distinct values, because each needs its own record template.
func (c *Context) Ask(question shape.Computed) (shape.Value, error) {
	if len(c.Answers) == 0 {
		c.Asked = question
		return shape.Value{}, errNeedsRowValue
	}
	answer := c.Answers[0]
	c.Answers = c.Answers[1:]
	return answer, nil
}

// AskNode returns the value of n: directly if it is constant, and through [Context.Ask] if it
// depends on the row.
func (c *Context) AskNode(n *shape.Node) (shape.Value, error) {
	if v, ok := n.Known(); ok {
		return v, nil
	}
	return c.Ask(n.Value)
}

// Step is a transform with its predicate.
type Step struct {
	Name      string // the alias in the transforms property, used in errors
	Transform Transform
	Predicate Predicate // nil applies the step to every record
	Negate    bool

	log        *zap.Logger
	legacyKeys bool // produce the keys and partitions of cdcd 0.2
}

// Predicate reports whether a step applies to a record.
type Predicate func(r *Record) bool

// Chain is an ordered list of transforms.
type Chain []Step

// Logged returns a copy of the chain that uses the given logger. Transforms log when a record
// template is compiled, not for each row.
func (chain Chain) Logged(log *zap.Logger) Chain {
	logged := slices.Clone(chain)
	for i := range logged {
		logged[i].log = log.With(zap.String("transform", logged[i].Name))
	}
	return logged
}

// Apply runs the transforms and reports whether to keep the record. If c.Asked is set
// afterwards, a transform needs a row value: the caller must add it to c.Answers and run the
// chain again.
//
// Errors that occur later, when a computed field or c.Asked is evaluated for a row, are also
// wrapped in a [StepError] with the names of the transform and the output field. A transform's
// own errors need not repeat those names.
func (chain Chain) Apply(c *Context, r *Record) (keep bool, err error) {
	var errs rowErrors
	for i := range chain {
		s := &chain[i]
		errs.beginStep(s.Name, r)
		switch keep, err = s.apply(c, r); {
		case c.Asked != nil:
			c.Asked = annotateErrors(c.Asked, s.Name, "")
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
	skip := s.Predicate != nil && s.Predicate(r) == s.Negate
	if c.observe != nil {
		c.observe(s, r, !skip)
	}
	if skip || r.predicateErr != nil {
		return true, r.predicateErr
	}
	c.log, c.legacyKeys = cmp.Or(s.log, zap.NewNop()), s.legacyKeys
	s.unhoistNulls(r)
	input, answers := *r, len(c.Answers)
	if keep, err = s.Transform.Apply(c, r); !keep || err != nil {
		return false, err
	}
	if r.Topic != input.Topic {
		c.RoutedBy = s.Name
		if len(c.Answers) < answers {
			c.RowTopic = new(r.Topic)
		}
	}
	return true, checkFieldNames(&input, r)
}

// StepError reports that a transform failed on a record.
type StepError struct {
	Name string
	Err  error
}

func (e *StepError) Error() string { return "transforms." + e.Name + ": " + e.Err.Error() }

func (e *StepError) Unwrap() error { return e.Err }

// KeysFromValues reports whether any transform in the chain derives a record's key or partition
// from the record's value.
func (chain Chain) KeysFromValues() bool {
	return slices.ContainsFunc(chain, func(s Step) bool {
		switch s.currentTransform().(type) {
		case *valueToKey, *outbox, *partitionRouting:
			return true
		}
		return false
	})
}

// DropsRows reports whether the chain may drop an insert or an update, or send it to another topic
// than the snapshot record of the same row.
func (chain Chain) DropsRows() bool {
	return slices.ContainsFunc(chain, func(s Step) bool {
		switch s.currentTransform().(type) {
		case drop, *filter, *contentRouter, *outbox, *schemaChangeFilter:
			return true
		case *regexRouter, *logicalRouter, *timestampRouter, *unwrap:
			return s.Predicate != nil
		}
		return false
	})
}

// ForTable returns a copy of the chain whose log entries include the table name. If table is
// empty, it returns the chain unchanged.
func (chain Chain) ForTable(table string) Chain {
	if table == "" {
		return chain
	}
	chain = slices.Clone(chain)
	for i := range chain {
		if s := &chain[i]; s.log != nil {
			s.log = s.log.WithLazy(zap.String("table", table))
		}
	}
	return chain
}
