package property

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Described is a property with the metadata that a configuration UI displays.
type Described struct {
	Definition
	Group      string
	Order      int // the position within Group, starting at 1
	Importance string
	Text       string // the property's purpose and its behaviour in cdcd
}

// Describe returns the connector properties for a configuration UI, in display order. It omits
// options nested under another property, such as those of a converter.
func Describe() (all []Described) {
	x, count := tableIndex(), map[string]int{}
	for _, p := range groupedProperties() {
		d := x.exact[p.name]
		count[p.group]++
		all = append(all, Described{d, p.group, count[p.group], p.importance, d.helpText(d.purpose)})
	}
	return all
}

// helpText returns purpose followed by the property's note, converted to plain text.
func (d Definition) helpText(purpose string) string {
	note := strings.TrimSuffix(d.Note, ".")
	switch {
	case d.Support == Ignored:
		note = "This property has no effect: " + note
	case d.Support != Supported && len(d.Works) > 0:
		note = "Supports only " + strings.Join(d.Works, ", ") + ": " + note
	case d.Support != Supported:
		note = "Supports only " + strconv.Quote(d.Default) + ": " + note
	case note != "":
		note = strings.ToUpper(note[:1]) + note[1:]
	}
	if note != "" {
		note += "."
	}
	text := markdownLink.ReplaceAllString(purpose+" "+note, "$1")
	return strings.TrimSpace(strings.ReplaceAll(text, "`", ""))
}

// Kind returns the property's ConfigDef type in Kafka Connect.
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

// Shown returns the values that a configuration UI should offer: those that cdcd implements
// (d.Works) if they are listed, and otherwise all of d.Choices.
func (d Definition) Shown() []string {
	if len(d.Works) > 0 {
		return d.Works
	}
	return slices.Clone(d.Choices)
}

var markdownLink = regexp.MustCompile(`\[([^\]]*)\]\([^)]*\)`)
