package note

// Rules returns the table of kinds.
func Rules() []*Rule { return rules }

// Subject describes the keys of a kind, or returns "" for a single note.
func (r *Rule) Subject() string { return r.subject }

// Rule returns the rule of the note's kind.
func (n Note[V]) Rule() *Rule { return n.rule }

// Recode decodes a stored value and encodes it again.
func (n Note[V]) Recode(stored string) (string, bool) {
	v, ok := n.codec.parse(stored)
	return n.codec.encode(v), ok
}
