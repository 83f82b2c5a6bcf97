package format

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"cdcd/internal/base/message"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// formTree is a decision tree that selects a record template (a form) by the row values that
// the transforms depend on. It compiles each template when a row first needs it.
type formTree struct {
	encoder *Encoder
	chain   transform.Chain
	table   string
	input   formInput
	root    atomic.Pointer[decisionNode]

	mu     sync.Mutex // held while nodes are added or evicted; guards the fields below
	leaves int
	size   int // estimated bytes of all nodes
}

// decisionNode reads one row value and selects a child, or is a leaf that holds a compiled
// record template.
type decisionNode struct {
	readValue shape.Computed // reads the row value that selects a child; nil in a leaf
	form      *form          // a leaf's record template; nil if transforms drop the record
	size      int            // estimated bytes, without the children

	mu       sync.RWMutex
	children map[string]*decisionNode // keyed by the value that this node reads; guarded by mu
}

func (n *decisionNode) child(answer []byte) *decisionNode {
	n.mu.RLock()
	defer n.mu.RUnlock()
	return n.children[string(answer)]
}

// lookup returns the record template for the current row of b, or nil if transforms drop the
// record.
func (f *formTree) lookup(b *Batch) (*form, error) {
	at, s := f.root.Load(), &b.scratch
	for at != nil && at.readValue != nil {
		v, err := at.readValue(&s.row)
		if err != nil {
			return nil, err
		}
		s.answer = v.Append(s.answer[:0])
		at = at.child(s.answer)
	}
	if at != nil {
		return at.form, nil
	}
	if b.BeforeCompile != nil {
		b.BeforeCompile()
	}
	return f.addPath(&s.row)
}

// addPath adds the tree nodes that are missing for a row, and returns the row's record
// template.
func (f *formTree) addPath(r *shape.Row) (*form, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.enforceLimits()
	at, err := f.root.Load(), error(nil)
	if at == nil {
		if at, err = f.newNode(nil); err != nil {
			return nil, rowerror.Unmark(err) // no row value was read
		}
		f.root.Store(at)
	}
	var answers []shape.Value
	for at.readValue != nil {
		v, err := at.readValue(r)
		if err != nil {
			return nil, err
		}
		answers = append(answers, v.Clone())
		key := v.Append(nil)
		next := at.child(key)
		if next == nil {
			if next, err = f.newNode(answers); err != nil {
				return nil, err
			}
			f.addChild(at, key, next)
		}
		at = next
	}
	return at.form, nil
}

// newNode runs the transforms with the row values read so far. If the transforms need another
// value, it returns a decision node that reads the value. Otherwise it returns a leaf.
func (f *formTree) newNode(answers []shape.Value) (*decisionNode, error) {
	r, c := f.input.Record, transform.Context{Answers: answers}
	r.Headers = slices.Clone(r.Headers)
	// A transform may test for the headers in cdcd.context.headers, so each combination of
	// present headers needs its own branch.
	if f.input.tags != nil {
		mask, err := c.Ask(tagMask)
		if err != nil {
			return &decisionNode{readValue: c.Asked}, nil //nolint:nilerr // the error only means that a row value is needed
		}
		r.Headers = appendTags(r.Headers, f.input.tags, mask.Num)
	}
	switch keep, err := f.chain.ForTable(f.table).Apply(&c, &r); {
	case err != nil:
		return nil, err
	case c.Asked != nil:
		return &decisionNode{readValue: c.Asked}, nil
	case !keep:
		return &decisionNode{}, nil
	}
	if err := checkRoutedTopic(r.Topic, len(answers) > 0); err != nil {
		// If the row chose a valid name, an invalid character comes from a later step's options.
		if c.RowTopic != nil && (checkRoutedTopic(*c.RowTopic, true) != nil || r.Topic == "" || len(r.Topic) > maxTopicLength) {
			err = rowerror.Mark(err)
		}
		if c.RoutedBy != "" {
			err = &transform.StepError{Name: c.RoutedBy, Err: err}
		}
		return nil, err
	}
	compiled, err := f.encoder.newCompiler(r.Topic).compileForm(&r, f.input.images)
	if _, invalid := errors.AsType[rowerror.SchemaError](err); invalid && c.SchemaFromRow {
		return nil, errPayloadSchema
	}
	if err != nil && slices.ContainsFunc(answers, func(v shape.Value) bool { return v.Kind == shape.Struct || v.Kind == shape.Array }) {
		return nil, payloadSchemaError{err}
	}
	fields := len(r.Headers)
	for _, n := range []*shape.Node{r.Key, r.Value} {
		if n != nil {
			fields += countFields(n.Schema)
		}
	}
	return &decisionNode{form: compiled, size: formBytes + fields*fieldBytes}, err
}

// errPayloadSchema replaces the converter's error, which contains names from the payload.
var errPayloadSchema = rowerror.Mark(errors.New("value.converter: cannot build a schema for the expanded payload, which has an invalid or repeated field name, or an unsupported array; " +
	"set field.name.adjustment.mode=avro_unicode on EventRouter, or disable table.expand.json.payload"))

// payloadSchemaError wraps an error in a schema that is derived from a row, such as that of an
// outbox payload. It redacts quoted names, because they are row data.
type payloadSchemaError struct{ err error }

func (e payloadSchemaError) Error() string {
	return message.QuotedString.ReplaceAllLiteralString(e.err.Error(), "a name in the row")
}

func (e payloadSchemaError) Unwrap() error { return e.err }

// Size limits for the record templates that a [formTree] caches. Templates are evicted in
// either of these cases:
//   - Both maxCachedForms and maxCachedBytes are exceeded. This leaves room for many small
//     templates, or for a useful number of large ones.
//   - hardCachedBytes is exceeded. The template for one outbox payload can take megabytes.
const (
	maxCachedForms  = 1000
	maxCachedBytes  = 32 << 20
	hardCachedBytes = 64 << 20
)

// Estimates of retained memory, rounded up from measurements with the JSON converter.
const (
	nodeBytes  = 128
	formBytes  = 1024
	fieldBytes = 256
)

// countFields returns the number of fields in a schema, at any depth.
func countFields(s *shape.Schema) int {
	if s == nil {
		return 0
	}
	n := len(s.Fields) + countFields(s.Items)
	for _, f := range s.Fields {
		n += countFields(f.Schema)
	}
	return n
}

// addChild adds a child to the tree. The caller holds f.mu.
func (f *formTree) addChild(parent *decisionNode, answer []byte, child *decisionNode) {
	child.size += nodeBytes + len(answer)
	f.size += child.size
	if child.readValue == nil {
		f.leaves++
	}
	parent.mu.Lock()
	defer parent.mu.Unlock()
	if parent.children == nil {
		parent.children = map[string]*decisionNode{}
	}
	parent.children[string(answer)] = child
}

// enforceLimits evicts entries until the tree is within its limits. The caller holds f.mu.
func (f *formTree) enforceLimits() {
	for (f.leaves > maxCachedForms && f.size > maxCachedBytes) || (f.leaves > 1 && f.size > hardCachedBytes) {
		f.evictLeaf(f.root.Load())
	}
}

// evictLeaf removes a random leaf below parent, and any ancestors that become empty. Unlike
// LRU, random eviction needs no write on a cache hit, and keeps a high hit rate if rows cycle
// through slightly more values than the cache holds.
func (f *formTree) evictLeaf(parent *decisionNode) {
	for answer, child := range parent.children {
		f.evictLeaf(child)
		if len(child.children) > 0 {
			return
		}
		f.size -= child.size
		if child.readValue == nil {
			f.leaves--
		}
		parent.mu.Lock()
		delete(parent.children, answer)
		parent.mu.Unlock()
		return
	}
}
