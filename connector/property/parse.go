package property

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/java"
	"cdcd/internal/message"
)

// Error is one thing that is wrong with a configuration. The error of
// [Parse] is a join of them.
type Error struct {
	Name string // of the property
	Text string
}

// Error returns the property's name and what is wrong.
func (e Error) Error() string { return e.Name + ": " + e.Text }

// Warning is what a user should know about a configuration that is accepted.
type Warning struct {
	Name string // of the property
	Text string
	// Differs says that the value has an effect in Debezium or in Kafka Connect.
	Differs bool
}

// String returns the property's name and what is to be known.
func (w Warning) String() string { return w.Name + ": " + w.Text }

// Parse holds a configuration to the table. References to secrets are
// resolved. The error is a join of [Error], all there are, in the order of
// the names; no value of a password or of a reference is in it, nor in a
// warning. No program runs for it.
func Parse(props map[string]string) (Values, []Warning, error) { return References{}.Parse(props) }

// Parse is [Parse] with these references.
func (r References) Parse(props map[string]string) (Values, []Warning, error) {
	return parse(props, r, false)
}

// parse looks references up unless the connector runs elsewhere.
func parse(props map[string]string, to References, elsewhere bool) (Values, []Warning, error) {
	p := parser{props: props, to: to, elsewhere: elsewhere, old: map[string]string{}, v: Values{set: map[string]string{}, wrong: map[string]bool{}, lost: map[string]string{}, references: map[string]string{}, index: tableIndex()}}
	if err := checkCounts(props); err != nil {
		return p.v, nil, errors.Join(err)
	}
	p.translate()
	for _, name := range slices.Sorted(maps.Keys(p.props)) {
		p.given(name, p.props[name])
	}
	for _, lost := range p.lost {
		p.renamed(p.v.index.exact[lost], lost)
	}
	for _, name := range slices.Sorted(maps.Keys(p.v.index.exact)) {
		if !p.v.Set(name) && !p.v.wrong[name] {
			p.absent(p.v.index.exact[name])
		}
	}
	p.excluded()
	p.published()
	p.strangers()
	slices.SortStableFunc(p.problems, func(a, b Error) int { return strings.Compare(a.Name, b.Name) })
	slices.SortStableFunc(p.warnings, func(a, b Warning) int { return strings.Compare(a.Name, b.Name) })
	errs := make([]error, len(p.problems))
	for i, problem := range p.problems {
		errs[i] = problem
	}
	return p.v, p.warnings, errors.Join(errs...)
}

type parser struct {
	props     map[string]string
	to        References
	elsewhere bool
	v         Values
	old       map[string]string // by today's names: the old ones that were set
	lost      []string          // old names that are not taken for today's
	unknown   []string
	patterns  java.PatternBudget
	resolved  int // bytes that references have added
	problems  []Error
	warnings  []Warning
}

func (p *parser) fail(name, format string, args ...any) {
	p.v.wrong[name] = true
	if old, named := p.old[name]; named {
		name = old
	}
	p.problems = append(p.problems, Error{PublicName(name), fmt.Sprintf(format, args...)})
}

func (p *parser) warn(name, format string, args ...any) {
	p.warnings = append(p.warnings, Warning{Name: PublicName(name), Text: fmt.Sprintf(format, args...)})
}

// differ warns of a value that has no effect here alone.
func (p *parser) differ(d Definition, name, format string, args ...any) {
	p.warn(name, format, args...)
	p.warnings[len(p.warnings)-1].Differs = !d.nowhere
}

// given reads one property of the configuration.
func (p *parser) given(name, value string) {
	if p.elsewhere && p.refers(name, value) {
		return
	}
	written := value
	value, hidden, err := p.resolve(written)
	if d, known := p.v.index.find(name); err != nil && known && !d.counts() && !strings.Contains(written, "${"+sealedProvider+":") {
		p.judge(d, name, "", "") // nothing needs what it refers to
		return
	}
	if err == nil && !p.elsewhere {
		name, err = resolveName(name)
	}
	if err != nil {
		p.fail(name, "%v", err)
		return
	}
	p.v.set[name] = value
	if hidden {
		p.v.references[name] = listReferences(written)
	}
	d, ok := p.v.index.find(name)
	if !ok {
		p.unknown = append(p.unknown, name)
		return
	}
	if strings.TrimSpace(value) == "" {
		return
	}
	if d.Type == Text && d.Check != nil { // no name that is checked has blanks around it
		value = strings.TrimSpace(value)
		p.v.set[name] = value
	}
	if (name == "database.user" || name == "database.password") && value != strings.TrimSpace(value) {
		p.warn(name, "begins or ends with a blank, which is taken for a part of it")
	}
	shown := fmt.Sprintf("%q ", message.Abbreviate(strings.TrimSpace(value)))
	if hidden || d.Type == Password || d.pattern() || urlGuard(name, value) != open {
		shown = ""
	}
	switch err := p.check(d, value); {
	case err != nil && errors.Is(err, p.patterns.Err()) && shown == "":
		p.fail(name, "%v", p.patterns.Err())
	case err != nil && shown == "":
		p.fail(name, "the value is not valid")
	case err != nil && d.Type == Patterns: // the error quotes the expression
		p.fail(name, "%v", err)
	case err != nil:
		p.fail(name, "%s: %v", strings.TrimSpace(shown), err)
	default:
		p.judge(d, name, strings.TrimSpace(value), shown)
	}
}

// resolve replaces the references in a value, within the limit for the whole configuration.
func (p *parser) resolve(written string) (value string, hidden bool, err error) {
	if p.resolved > maxResolvedBytes && reference.MatchString(written) {
		return "", true, errResolvedLimit
	}
	value, hidden, err = resolve(written, readText, p.to.Programs...)
	if p.resolved += max(0, len(value)-len(written)); hidden && p.resolved > maxResolvedBytes {
		return "", true, errResolvedLimit
	}
	return value, hidden, err
}

// check validates a value. All lists of patterns share one budget.
func (p *parser) check(d Definition, value string) error {
	if d.Type == Patterns {
		if _, err := p.patterns.ParseMatcher(strings.TrimSpace(value)); err != nil || d.Check == nil {
			return err
		}
	}
	return d.check(value)
}

// judge tells what a well-formed value has for an effect.
func (p *parser) judge(d Definition, name, value, shown string) {
	switch d.Support {
	case Supported, Ignored:
	case Renamed:
		p.lost = append(p.lost, name)
	case Warned:
		if d.pattern() {
			p.differ(d, name, "has no effect: %s%s", d.Note, p.hint(name))
			return
		}
		if !d.doing(value) {
			p.differ(d, name, "%shas no effect yet: %s", shown, d.Note)
		}
	case Refused:
		if strings.HasPrefix(d.Name, "topic.creation.<") && strings.TrimSpace(p.props["topic.creation.groups"]) == "" {
			p.warn(name, "has no effect without topic.creation.groups, as in Kafka Connect")
			return
		}
		if d.pattern() || !d.doing(value) {
			p.fail(name, "%sis not supported yet: %s", shown, d.Note)
		}
	}
}

// absent handles a property whose default applies.
func (p *parser) absent(d Definition) {
	switch {
	case d.Required:
		p.fail(d.Name, "is required")
	case d.Support == Refused && !d.doing(d.Default):
		p.fail(d.Name, "is not set, which means %q, and that is not supported yet: %s", d.Default, d.Note)
	case d.Support == Warned && !d.doing(d.Default):
		p.warn(d.Name, "is not set, which means %q, and that has no effect yet: %s", d.Default, d.Note)
	}
}

// excluded looks for two properties of which only one may be set.
func (p *parser) excluded() {
	for _, d := range p.v.index.exact {
		if d.Excludes != "" && p.v.Set(d.Name) && p.v.Set(d.Excludes) {
			p.fail(d.Name, "may not be set together with %s", d.Excludes)
		}
	}
}

// published warns where the statements have what the rows do not.
func (p *parser) published() {
	if !p.v.Bool("include.query") {
		return
	}
	var hiding []string
	for _, name := range slices.Sorted(maps.Keys(p.v.set)) {
		if p.v.Set(name) && hidesColumns(name) {
			hiding = append(hiding, PublicName(name))
		}
	}
	if len(hiding) > 0 {
		p.warn("include.query", "the statements are published with all their values, also those that are hidden by %s", strings.Join(hiding, ", "))
	}
}

// hidesColumns tells whether a property keeps values out of the rows.
func hidesColumns(name string) bool {
	return name == "column.exclude.list" || name == "column.include.list" || strings.HasPrefix(name, "column.mask.") || strings.HasPrefix(name, "column.truncate.")
}

// strangers warns about names that nothing knows, and refuses those without which
// values would be published in clear, or tables that were to be left out. What belongs to an alias of converters or
// post.processors is known to those.
func (p *parser) strangers() {
	aliases := append(p.v.List("converters"), p.v.List("post.processors")...)
	for _, name := range p.unknown {
		if slices.ContainsFunc(aliases, func(a string) bool { return strings.HasPrefix(name, a+".") }) {
			continue
		}
		if changesColumns(name) {
			p.fail(name, "is not a property that is known: values would be published in clear, or in full, which Debezium does without a word")
			continue
		}
		if meant := p.v.index.suggest(name); leavesOut(meant) && !p.v.Set(meant) {
			p.fail(name, "is not a property that is known; did you mean %s? More would be published than that leaves over, which Debezium does without a word", meant)
			continue
		}
		p.warn(name, "is not a property that is known, and has no effect%s", p.hint(name))
	}
}

// leavesOut tells whether a property is one of the lists that say what is captured.
func leavesOut(name string) bool {
	return slices.Contains(captureLists(), name)
}

func captureLists() []string {
	return []string{
		"database.include.list", "database.exclude.list", "table.include.list", "table.exclude.list", "column.include.list", "column.exclude.list",
	}
}

func (p *parser) hint(name string) string {
	for _, list := range captureLists() {
		if strings.HasPrefix(list, name+".") && !p.v.Set(list) {
			return "; did you mean " + list + "? Without it more is published"
		}
	}
	if s := p.v.index.suggest(name); s != "" {
		return "; did you mean " + s + "?"
	}
	return ""
}
