package property

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Described is a property with what a form says of it.
type Described struct {
	Definition
	Group      string
	Order      int // in the group, from 1
	Importance string
	Text       string // what it is for, and what cdcd makes of it
}

// Describe returns the properties of connectors that people may want to fill in, in the
// order of forms. What begins with the name of another property is left to that.
func Describe() (all []Described) {
	x, purpose, count := tableIndex(), purposes(), map[string]int{}
	for _, p := range grouped() {
		d := x.exact[p.name]
		count[p.group]++
		all = append(all, Described{d, p.group, count[p.group], p.importance, d.explained(purpose[p.name])})
	}
	return all
}

// explained adds to a purpose what cdcd makes of the property.
func (d Definition) explained(purpose string) string {
	note := strings.ReplaceAll(markdownLink.ReplaceAllString(d.Note, "$1"), "`", "")
	switch {
	case d.Support == Ignored:
		note = "It has no effect: " + note
	case d.Support != Supported && len(d.Works) > 0:
		note = "Only " + strings.Join(d.Works, ", ") + ": " + note
	case d.Support != Supported:
		note = "Only " + strconv.Quote(d.Default) + ": " + note
	case note != "":
		note = strings.ToUpper(note[:1]) + note[1:]
	}
	if note != "" {
		note += "."
	}
	return strings.TrimSpace(purpose + " " + note)
}

// Kind is the type by which Kafka Connect knows the property.
func (d Definition) Kind() string {
	switch d.Type {
	case Bool:
		return "BOOLEAN"
	case Int:
		return "INT"
	case Long, Millis:
		return "LONG"
	case List, Patterns:
		return "LIST"
	case Class:
		return "CLASS"
	case Password:
		return "PASSWORD"
	case Text, Choice:
	}
	return "STRING"
}

// Shown are the choices that a form offers: those that work, without old names.
func (d Definition) Shown() []string {
	if len(d.Works) > 0 {
		return d.Works
	}
	return slices.Clone(d.Choices)
}

var markdownLink = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
