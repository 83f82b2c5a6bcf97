package runbook

import (
	"cmp"
	"slices"
	"strings"
)

// search returns the remedy of the longest fragment of the highest priority that matches a message.
func (r *Runbook) search(message string) (Remedy, bool) {
	var present trigramSet
	present.add(message)
	for i := range r.patterns {
		if p := &r.patterns[i]; present.mayContain(p.parts[0]) && p.matches(message) && appliesTo(p.row.chapter, message) {
			return p.row.Remedy, true
		}
	}
	return Remedy{}, false
}

// pattern is a compiled message fragment.
type pattern struct {
	parts    []string // the text between the wildcards
	length   int
	priority priority
	row      *Row
}

func compilePatterns(rows []Row) (patterns []pattern) {
	priorities := fragmentPriorities()
	for i, row := range rows {
		for _, fragment := range row.Fragments {
			p := pattern{parts: strings.Split(fragment, "…"), length: len(fragment), priority: priorities[fragment], row: &rows[i]}
			if strings.HasSuffix(fragment, ": …") {
				p.priority = prefix
			}
			if p.priority != generic {
				patterns = append(patterns, p)
			}
		}
	}
	slices.SortStableFunc(patterns, func(a, b pattern) int {
		return cmp.Or(cmp.Compare(b.priority, a.priority), cmp.Compare(b.length, a.length))
	})
	return patterns
}

func (p *pattern) matches(message string) bool {
	if p.priority == prefix {
		return strings.HasPrefix(message, p.parts[0])
	}
	for i := 0; ; i++ {
		skipped := strings.Index(message[i:], p.parts[0])
		if skipped < 0 {
			return false
		}
		i += skipped
		// After a period or a quote, the text is a name, such as that of a table.
		startsWord := i == 0 || strings.IndexByte(" \t\n(", message[i-1]) >= 0
		if startsWord && containsInClause(message[i+len(p.parts[0]):], p.parts[1:]) {
			return true
		}
	}
}

// containsInClause reports whether text contains the parts in order. The text before a part must
// not contain ": ", so that a wildcard never joins two wrapped errors.
func containsInClause(text string, parts []string) bool {
	for _, part := range parts {
		skipped, rest, found := strings.Cut(text, part)
		if !found || strings.Contains(skipped, ": ") {
			return false
		}
		text = rest
	}
	return true
}

// trigramSet is a Bloom filter of a message's three-byte substrings. It rejects most patterns
// without a search of the message.
type trigramSet [1 << trigramBits]bool

const trigramBits = 12

func hashTrigram(s string) int {
	return (int(s[0])*961 + int(s[1])*31 + int(s[2])) % (1 << trigramBits)
}

func (t *trigramSet) add(s string) {
	for i := range len(s) - 2 {
		t[hashTrigram(s[i:])] = true
	}
}

func (t *trigramSet) mayContain(s string) bool {
	for i := range len(s) - 2 {
		if !t[hashTrigram(s[i:])] {
			return false
		}
	}
	return true
}
