package note

import (
	"maps"
	"slices"
	"strings"

	"cdcd/schema"
)

// Rule describes how the notes of one kind are fenced, ended and replaced if they are lost.
type Rule struct {
	Prefix string // the stored name; a slash and the key follow it if the kind has keys
	Role   Role
	Ends   Lifetime
	IfLost Loss

	subject    string // see keyCodec; "" for a single note
	isReadable func(value string) bool
	// findOutput returns the output that a key names, or the zero Output if it names none or is ambiguous.
	findOutput func(key string) Output
	// isStricter reports whether a proposed value restricts more than the stored one. Only a [Guard] has it.
	isStricter func(key, proposed, stored string) bool
}

// Role decides what an outdated session may store; see [Fence].
type Role string

// The roles.
const (
	// Evidence lets a later session detect or explain a cause. An outdated session may add it, but not
	// change it.
	Evidence Role = "evidence"
	// Guard restricts automatic repairs. An outdated session may add it or make it stricter.
	Guard Role = "guard"
	// State is the owner's other knowledge. It is valid only with that owner's commits, or may permit a
	// repair, so an outdated session cannot write it.
	State Role = "state"
)

// Lifetime decides when a note is deleted.
type Lifetime string

// The lifetimes.
const (
	Explicit   Lifetime = "explicitly"      // only the code that uses the note deletes it
	WithTable  Lifetime = "with its table"  // see [Prune]
	WithOutput Lifetime = "with its output" // see [Move] and [Forget]
)

// Loss is the reason of the mark that replaces an evicted or unreadable note.
type Loss string

// The losses. Each but Harmless has the value of a reason in package mark.
const (
	Harmless     Loss = "" // the note's user assumes the worst without it, or it affects no topic
	MarksCascade Loss = "cascade"
	MarksRemoved Loss = "removed"
	MarksSkipped Loss = "skipped"
	MarksSource  Loss = "source" // no repair of such a mark runs without approval
	MarksTarget  Loss = "target"
	MarksValues  Loss = "values"

	LeavesUnverified Loss = "unverified"
)

// newNote completes the rule of a single note.
func newNote[V any](rule Rule, values codec[V]) Note[V] {
	return newKind(rule, keyCodec[struct{}]{encode: func(struct{}) string { return "" }}, values).Of(struct{}{})
}

func newKind[K comparable, V any](rule Rule, keys keyCodec[K], values codec[V]) Kind[K, V] {
	rule.subject = keys.subject
	rule.isReadable = func(value string) bool {
		_, ok := values.parse(value)
		return ok
	}
	rule.findOutput = func(key string) (o Output) {
		if decode, ok := any(keys.decode).(func(string) (Output, bool)); ok && decode != nil {
			o, _ = decode(key)
		}
		return o
	}
	return Kind[K, V]{&rule, keys, values}
}

func newEnumerable[K comparable, V any](rule Rule, keys keyCodec[K], values codec[V]) Enumerable[K, V] {
	return Enumerable[K, V]{newKind(rule, keys, values)}
}

// newSerialGuard returns a guard that holds the serial of its newest cause. That of all outputs holds a
// schema version instead, and covers the tables that were dropped after it.
func newSerialGuard(name string) Kind[Output, uint64] {
	numbers := asNumber()
	isStricter := func(key, proposed, stored string) bool {
		a, _ := numbers.parse(proposed)
		b, _ := numbers.parse(stored)
		if key == allOutputs {
			return a < b
		}
		return a > b
	}
	return newKind(Rule{Prefix: name, Role: Guard, Ends: WithOutput, IfLost: MarksSource, isStricter: isStricter}, byOutput(), numbers)
}

// isLater is [Rule.isStricter] for a guard that holds a time.
func isLater(_, proposed, stored string) bool {
	a, _ := asTime().parse(proposed)
	b, _ := asTime().parse(stored)
	return a.After(b)
}

func (r *Rule) name(key string) Name {
	if r.subject == "" {
		return Name{prefix + r.Prefix}
	}
	return Name{prefix + r.Prefix + "/" + key}
}

// cutKey returns the key of a name, and whether the name has this rule.
func (r *Rule) cutKey(n Name) (key string, ok bool) {
	kind, key, hasKey := strings.Cut(strings.TrimPrefix(n.stored, prefix), "/")
	return key, kind == r.Prefix && hasKey == (r.subject != "")
}

// findRule returns nil for a note of a later release.
func (n Name) findRule() (_ *Rule, key string) {
	for _, r := range rules {
		if key, ok := r.cutKey(n); ok {
			return r, key
		}
	}
	return nil, ""
}

// Loss returns the mark that replaces a lost note. It covers all outputs unless the name identifies one.
func (n Name) Loss() (Loss, Output) {
	r, key := n.findRule()
	if r == nil {
		return Harmless, Output{}
	}
	return r.IfLost, r.findOutput(key)
}

// FindUnreadable returns the notes of known kinds whose values cannot be decoded.
func FindUnreadable(r Reader) []Name {
	return slices.DeleteFunc(r.ListNotes(), func(n Name) bool {
		rule, _ := n.findRule()
		value := r.ReadNote(n)
		return rule == nil || value == "" || rule.isReadable(value)
	})
}

// Prune deletes the notes that end [WithTable], except those of the given tables. Only a start may call
// it, because the stream may replay a statement until it is committed.
func Prune(s Store, tables []schema.ID) {
	exists := map[string]bool{}
	for _, id := range tables {
		exists[byTable().encode(id)] = true
	}
	for _, n := range s.ListNotes() {
		if r, key := n.findRule(); r != nil && r.Ends == WithTable && !exists[key] {
			n.Delete(s)
		}
	}
}

// Outputs returns the single outputs with a note that ends [WithOutput].
func Outputs(r Reader) map[Output]bool {
	outputs := map[Output]bool{}
	for _, n := range r.ListNotes() {
		if rule, key := n.findRule(); rule != nil && rule.Ends == WithOutput {
			outputs[rule.findOutput(key)] = true
		}
	}
	delete(outputs, Output{})
	return outputs
}

// Move transfers the notes that end [WithOutput] to an output's new name.
func Move(s Store, from, to Output) {
	for _, r := range rules {
		if old := r.name(encodeOutput(from)); r.Ends == WithOutput && s.ReadNote(old) != "" {
			s.WriteNote(r.name(encodeOutput(to)), s.ReadNote(old))
			old.Delete(s)
		}
	}
}

// Forget deletes an output's notes that end [WithOutput].
func Forget(w Writer, o Output) {
	for _, r := range rules {
		if r.Ends == WithOutput {
			r.name(encodeOutput(o)).Delete(w)
		}
	}
}

// Fence returns the entries of the stored map that an outdated session may apply to the given notes. It
// is part of raft's state machine from level 5 on, so a new kind or role needs a new level.
func Fence(stored Reader, entries map[string]string) map[string]string {
	entries = maps.Clone(entries)
	maps.DeleteFunc(entries, func(key, value string) bool { return IsNote(key) && !admits(stored, Name{key}, value) })
	return entries
}

func admits(stored Reader, n Name, value string) bool {
	r, key := n.findRule()
	if r == nil || r.Role == State || value == "" {
		return false
	}
	old := stored.ReadNote(n)
	return old == "" || (r.Role == Guard && r.isReadable(old) && r.isStricter(key, value, old))
}

// FenceLevel4 is like Fence at level 4. It must equal the rule of release 0.4, which compares prefixes.
func FenceLevel4(entries map[string]string) map[string]string {
	entries = maps.Clone(entries)
	maps.DeleteFunc(entries, func(key, _ string) bool {
		return strings.HasPrefix(key, "/verify") || strings.HasPrefix(key, "/unproven") || strings.HasPrefix(key, "/history-start")
	})
	return entries
}
