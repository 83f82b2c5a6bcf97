package runbook

import (
	"cmp"
	"slices"
	"strings"
)

// Find returns the remedy for an error or warning of a connector or node. If several fragments
// match, it selects the longest one of the highest priority. It does not allocate.
func (r *Runbook) Find(message string) (Remedy, bool) {
	var present trigramSet
	present.add(message)
	for i := range r.patterns {
		if p := &r.patterns[i]; present.mayContain(p.parts[0]) && p.matches(message) {
			return *p.remedy, true
		}
	}
	return Remedy{}, false
}

// pattern is a compiled message fragment.
type pattern struct {
	parts    []string // the text between the wildcards
	length   int
	priority priority
	remedy   *Remedy
}

func compilePatterns(rows []Row) (patterns []pattern) {
	priorities := fragmentPriorities()
	for i, row := range rows {
		if row.chapter == "runbook" || row.chapter == "command-errors" {
			continue
		}
		for _, fragment := range row.Fragments {
			if p := priorities[fragment]; p != generic {
				patterns = append(patterns, pattern{strings.Split(fragment, "…"), len(fragment), p, &rows[i].Remedy})
			}
		}
	}
	slices.SortStableFunc(patterns, func(a, b pattern) int {
		return cmp.Or(cmp.Compare(b.priority, a.priority), cmp.Compare(b.length, a.length))
	})
	return patterns
}

func (p *pattern) matches(message string) (found bool) {
	for _, part := range p.parts {
		if _, message, found = strings.Cut(message, part); !found {
			break
		}
	}
	return found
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
