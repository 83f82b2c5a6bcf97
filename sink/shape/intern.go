package shape

import (
	"sync"
	"unsafe"
)

// maxInterned limits each map of an Interner. A full map is cleared; common parts return at once.
const maxInterned = 2048

// Interner lets programs share their equal parts, such as the source fields of thousands of tables.
// The zero value is ready for concurrent use.
type Interner struct {
	mu        sync.Mutex
	texts     map[string][]byte
	fields    map[fieldKey]*eventField
	fallbacks map[fallbackKey]*cellFallback
}

// fieldKey is the comparable form of an eventField.
type fieldKey struct {
	text, null      string
	functions       [4]unsafe.Pointer
	decimal, isLate bool
	late            Gap
}

// fallbackKey is the comparable form of a cellFallback without an error.
type fallbackKey struct {
	null, serverDefault, placeholder, name            string
	hasDefault, hasPlaceholder, proportional, uniform bool
}

// Intern replaces parts of p with those of earlier programs. p must not be in use yet.
func (in *Interner) Intern(p *Program) {
	in.mu.Lock()
	defer in.mu.Unlock()
	for i, f := range p.eventFields {
		key := fieldKey{text: string(f.text), null: string(f.null), decimal: f.decimal, isLate: f.late != nil}
		key.functions = [...]unsafe.Pointer{closureOf(f.number), closureOf(f.word), closureOf(f.digits), closureOf(f.quoted)}
		if key.isLate {
			key.late = *f.late
		}
		p.eventFields[i] = intern(&in.fields, key, func() *eventField { return new(*f) }) // f would retain its whole array
	}
	for i := range p.steps {
		for k := range p.steps[i].cells {
			c := &p.steps[i].cells[k]
			c.text = intern(&in.texts, string(c.text), func() []byte { return c.text })
			if f := c.fallback; f.errInvalid == nil {
				key := fallbackKey{string(f.null), string(f.serverDefault), string(f.placeholder), f.name, f.serverDefault != nil, f.placeholder != nil, f.proportional, f.uniform}
				c.fallback = intern(&in.fallbacks, key, func() *cellFallback { return f })
			}
		}
	}
}

func intern[M ~map[K]V, K comparable, V any](known *M, key K, create func() V) V {
	value, found := (*known)[key]
	if !found {
		if *known == nil || len(*known) == maxInterned {
			*known = M{}
		}
		value = create()
		(*known)[key] = value
	}
	return value
}

// closureOf identifies a function together with its captured variables, which reflect ignores.
func closureOf[F any](function F) unsafe.Pointer {
	return *(*unsafe.Pointer)(unsafe.Pointer(&function)) //nolint:gosec // the pointer is only compared
}
