package property

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// Type is the type of a property's value. The names follow Kafka's ConfigDef if it has an
// equivalent.
type Type string

// The property types.
const (
	Text     Type = "string"
	Bool     Type = "boolean"
	Int      Type = "int"
	Long     Type = "long"
	Millis   Type = "ms"
	List     Type = "list"
	Patterns Type = "regex list"
	Choice   Type = "choice"
	Class    Type = "class"
	Password Type = "password"
)

// Support describes how far cdcd implements a property.
type Support uint8

// The degrees of support.
const (
	Supported Support = iota
	Ignored           // the property is accepted but has no effect
	Warned            // an unsupported value causes a warning
	Refused           // an unsupported value is an error
	Renamed           // a Debezium 1.x name; Note holds the current name
)

// Definition describes one connector property. [Table] returns all definitions.
type Definition struct {
	// Name is the property's name, or a pattern for several names. A part in angle brackets
	// matches any string, except that <N> matches a number and <algorithm> a string without
	// dots. A trailing ".*" matches any suffix.
	Name     string
	Type     Type
	Default  string // the default value; empty if there is none
	Choices  []string
	Check    func(value string) error // optional validation in addition to Type
	Required bool
	Excludes string // a property that must not be set together with this one
	Support  Support
	// Works lists the values that cdcd implements, for a property whose Support is Warned or
	// Refused. If it is empty, only the default value is implemented.
	Works []string
	// Note explains, in Markdown, why the property is ignored or unsupported, or how a
	// supported property behaves.
	Note string

	purpose string // what a Warned or Refused property is for; unlike Note, it appears in no message

	sql             bool // the value is SQL and may contain sensitive literals
	debeziumIgnores bool // the property has no effect in Debezium either
	conditional     bool // the property applies only if others select it; see [Values.Deferred]

	// level is the release that added the property (3 for cdcd 0.3), or 0 if every release has
	// it. If later releases added values, valueLevels holds the release of each such value,
	// keyed in lower case.
	level       int
	valueLevels map[string]int
}

// Section is a titled group of property definitions.
type Section struct {
	Title string
	Rows  []Definition
}

func supported(name string, t Type, def string) Definition {
	return Definition{Name: name, Type: t, Default: def}
}

func ignored(name string, t Type, def, reason string) Definition {
	return Definition{Name: name, Type: t, Default: def, Support: Ignored, Note: reason}
}

func warned(name string, t Type, def, reason string) Definition {
	return Definition{Name: name, Type: t, Default: def, Support: Warned, Note: reason}
}

func refused(name string, t Type, def, reason string) Definition {
	return Definition{Name: name, Type: t, Default: def, Support: Refused, Note: reason}
}

func renamed(name, current string) Definition {
	return Definition{Name: name, Type: Text, Support: Renamed, Note: current}
}

func (d Definition) withChoices(choices ...string) Definition {
	d.Choices = choices
	return d
}

func (d Definition) supportsOnly(values ...string) Definition {
	d.Works = values
	return d
}

func (d Definition) checked(check func(string) error) Definition {
	d.Check = check
	return d
}

func (d Definition) deferErrors() Definition {
	d.conditional = true
	return d
}

// conditionalSince is like allSince for options that earlier releases ignored, and that apply only
// if other properties select them.
func conditionalSince(level int, rows ...Definition) []Definition {
	for i := range rows {
		rows[i].conditional = level > 0
	}
	return allSince(level, rows...)
}

func (d Definition) required() Definition {
	d.Required = true
	return d
}

func (d Definition) conflictsWith(other string) Definition {
	d.Excludes = other
	return d
}

func (d Definition) note(text string) Definition {
	d.Note = text
	return d
}

// doc sets the description for the reference page and the REST API: Markdown sentences that explain
// what the property does, and what each choice means.
func (d Definition) doc(text string) Definition {
	if d.Support == Supported {
		return d.note(text)
	}
	d.purpose = text
	return d
}

func (d Definition) containsSQL() Definition {
	d.sql = true
	return d
}

// since records the release that added the property: level 3 means cdcd 0.3.
func (d Definition) since(level int) Definition {
	d.level = level
	return d
}

// adds records the release that added values to an existing property: level 2 means cdcd 0.2.
func (d Definition) adds(level int, values ...string) Definition {
	levels := map[string]int{}
	maps.Copy(levels, d.valueLevels)
	for _, v := range values {
		levels[strings.ToLower(v)] = level
	}
	d.valueLevels = levels
	return d
}

// allSince records the release that added all the given properties: level 2 means cdcd 0.2.
func allSince(level int, rows ...Definition) []Definition {
	for i := range rows {
		rows[i].level = max(rows[i].level, level)
	}
	return rows
}

// ignoredByDebezium marks a property that has no effect in Debezium either.
func (d Definition) ignoredByDebezium() Definition {
	d.debeziumIgnores = true
	return d
}

// isPublic reports whether the property's values are safe to display. It is false for a
// wildcard name such as driver.*, which can match an unforeseen property that holds a secret.
func (d Definition) isPublic() bool {
	return d.Type != Password && !d.sql && !strings.HasSuffix(d.Name, ".*") && !strings.HasSuffix(d.Name, "<option>")
}

// isPattern reports whether the property name has a variable part, such as <N> or ".*".
func (d Definition) isPattern() bool {
	return placeholder.MatchString(d.Name)
}

// hasEffect reports whether the property's value can have an effect.
func (d Definition) hasEffect() bool {
	return d.Support != Ignored && d.Support != Renamed && (d.Support != Warned || !d.isPattern())
}

// supportsValue reports whether cdcd implements the given value of a partly supported property
// (one whose Support is Warned or Refused).
func (d Definition) supportsValue(value string) bool {
	if len(d.Works) == 0 {
		return strings.EqualFold(value, d.Default)
	}
	return containsFold(d.Works, value)
}

// index looks up definitions by property name.
type index struct {
	exact    map[string]Definition
	patterns []patternRow
}

type patternRow struct {
	names *regexp.Regexp
	row   Definition
}

// tableIndex returns the shared index of all property definitions. Callers must not modify it.
var tableIndex = sync.OnceValue(newIndex)

func newIndex() index {
	x := index{exact: map[string]Definition{}}
	for _, s := range Table() {
		for _, d := range s.Rows {
			if d.isPattern() {
				x.patterns = append(x.patterns, patternRow{nameRegexp(d.Name), d})
			} else {
				x.exact[d.Name] = d
			}
		}
	}
	// The pattern with the longest literal prefix takes precedence.
	slices.SortStableFunc(x.patterns, func(a, b patternRow) int { return len(b.row.literalPrefix()) - len(a.row.literalPrefix()) })
	return x
}

// literalPrefix returns the property name up to its first variable part, such as <N> or ".*".
func (d Definition) literalPrefix() string {
	at := placeholder.FindStringIndex(d.Name)
	if at == nil {
		return d.Name
	}
	return d.Name[:at[0]]
}

var placeholder = regexp.MustCompile(`<[^>]+>|\.\*$`)

func nameRegexp(name string) *regexp.Regexp {
	var b strings.Builder
	end := 0
	for _, at := range placeholder.FindAllStringIndex(name, -1) {
		b.WriteString(regexp.QuoteMeta(name[end:at[0]]))
		switch name[at[0]:at[1]] {
		case "<N>":
			b.WriteString(`\d+`)
		case "<algorithm>":
			b.WriteString(`[^.]+`)
		case ".*":
			b.WriteString(`\..+`)
		default:
			b.WriteString(`.+`)
		}
		end = at[1]
	}
	b.WriteString(regexp.QuoteMeta(name[end:]))
	return regexp.MustCompile(`\A(?:` + b.String() + `)\z`)
}

// find returns the definition with exactly this name, or else the most specific matching
// pattern.
func (x index) find(name string) (Definition, bool) {
	if d, ok := x.exact[name]; ok {
		return d, true
	}
	for _, p := range x.patterns {
		if p.names.MatchString(name) {
			return p.row, true
		}
	}
	return Definition{}, false
}

// Required is the text of the [Error] for a missing required property.
const Required = "is required"

// Counts reports whether a property's value can have an effect. It returns true for unknown
// names.
func Counts(name string) bool {
	d, known := tableIndex().find(name)
	return !known || d.hasEffect()
}

// Known reports whether [Table] defines the named property, exactly or by a pattern.
func Known(name string) bool {
	_, known := tableIndex().find(name)
	return known
}
