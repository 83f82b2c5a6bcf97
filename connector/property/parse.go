package property

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/base/message"
	"cdcd/internal/problem"
)

// Error describes one invalid property. [Parse] returns these errors joined.
type Error struct {
	Name string // the property name
	Text string
	Code problem.Code // the code of the error that Text quotes, if any
}

// Error returns the property name and the message.
func (e Error) Error() string { return e.Name + ": " + e.Text }

// Problem implements [problem.Typed].
func (e Error) Problem() problem.Kind {
	return problem.Kind{Code: e.Code}
}

// Warning describes a problem that does not invalidate a configuration.
type Warning struct {
	Name string // the property name
	Text string
	// Differs is true if cdcd ignores a value that has an effect in Debezium or Kafka Connect.
	Differs bool
}

// String returns the property name and the message.
func (w Warning) String() string { return w.Name + ": " + w.Text }

// Parse validates a configuration against the property definitions in [Table]. It resolves
// references such as ${env:NAME}, but runs no ${exec:…} programs. The error joins one [Error]
// per problem, sorted by property name. Errors and warnings never contain a password or the
// value of a reference.
func Parse(props map[string]string) (Values, []Warning, error) { return References{}.Parse(props) }

// Parse is like the function [Parse], but may run the programs in r.Programs.
func (r References) Parse(props map[string]string) (Values, []Warning, error) {
	return parse(props, r, r.offline)
}

// parse validates props. It resolves ${provider:…} references unless inspectOnly is set.
func parse(props map[string]string, references References, inspectOnly bool) (Values, []Warning, error) {
	p := parser{props: props, references: references, inspectOnly: inspectOnly, oldNames: map[string]string{}, v: Values{set: map[string]string{}, invalid: map[string]bool{}, ignoredOldNames: map[string]string{}, references: map[string]string{}, index: tableIndex(), matchTimer: &java.MatchTimer{}}}
	if err := checkCounts(props); err != nil {
		return p.v, nil, errors.Join(err)
	}
	p.translateOldNames()
	for _, name := range slices.Sorted(maps.Keys(p.props)) {
		p.parseProperty(name, p.props[name])
		if Resolves(name) && hasTTL(p.props[name]) {
			p.warnings = append(p.warnings, Warning{Name: PublicName(name), Text: ttlWarning, Differs: true})
		}
	}
	for _, oldName := range p.untranslated {
		p.warnOldName(p.v.index.exact[oldName], oldName)
	}
	for _, name := range slices.Sorted(maps.Keys(p.v.index.exact)) {
		if !p.v.Set(name) && !p.v.invalid[name] {
			p.checkUnset(p.v.index.exact[name])
		}
	}
	p.checkConflicts()
	p.warnQueryExposure()
	p.warnUnlistedTopicGroups()
	p.checkUnknownNames()
	slices.SortStableFunc(p.problems, func(a, b Error) int { return strings.Compare(a.Name, b.Name) })
	slices.SortStableFunc(p.warnings, func(a, b Warning) int { return strings.Compare(a.Name, b.Name) })
	errs := make([]error, len(p.problems))
	for i, problem := range p.problems {
		errs[i] = problem
	}
	return p.v, p.warnings, errors.Join(errs...)
}

type parser struct {
	props        map[string]string
	references   References
	inspectOnly  bool
	v            Values
	oldNames     map[string]string // current property name -> Debezium 1.x name that was used
	untranslated []string          // Debezium 1.x property names that are set but ignored
	unknown      []string
	patterns     java.PatternBudget
	resolved     int // bytes added to values by resolving ${…} references
	problems     []Error
	warnings     []Warning
}

func (p *parser) fail(name, format string, args ...any) {
	p.v.invalid[name] = true
	if old, named := p.oldNames[name]; named {
		name = old
	}
	invalid := Error{Name: PublicName(name), Text: fmt.Sprintf(format, args...), Code: problem.CodeAmong(args)}
	if d, _ := p.v.index.find(name); d.conditional && !containsSealed(p.props[name]) {
		p.v.deferred = append(p.v.deferred, invalid)
		return
	}
	p.problems = append(p.problems, invalid)
}

func (p *parser) warn(name, format string, args ...any) {
	p.warnings = append(p.warnings, Warning{Name: PublicName(name), Text: fmt.Sprintf(format, args...)})
}

// warnIgnored warns about an ignored value, and records whether Debezium would apply it.
func (p *parser) warnIgnored(d Definition, name, format string, args ...any) {
	p.warn(name, format, args...)
	p.warnings[len(p.warnings)-1].Differs = !d.debeziumIgnores
}

// parseProperty resolves, validates and stores one property.
func (p *parser) parseProperty(name, value string) {
	if isVerbatim(name) {
		p.parseVerbatim(name, value)
		return
	}
	if p.inspectOnly && p.inspectReferences(name, value) {
		return
	}
	written := value
	value, hidden, err := p.resolve(written)
	if d, known := p.v.index.find(name); err != nil && known && !d.hasEffect() && !containsSealed(written) {
		// The property has no effect, so an unresolvable ${…} reference in it is not an
		// error.
		p.checkSupport(d, name, "", "")
		return
	}
	if err == nil && !p.inspectOnly {
		name, err = p.references.resolveName(name)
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
	// Strings with a Check function are identifiers, such as host names, so trimming is safe.
	if d.Type == Text && d.Check != nil {
		value = strings.TrimSpace(value)
		p.v.set[name] = value
	}
	if (name == "database.user" || name == "database.password") && value != strings.TrimSpace(value) {
		p.warn(name, "has leading or trailing whitespace, which is treated as part of the value")
	}
	shown := fmt.Sprintf("%q ", message.Abbreviate(strings.TrimSpace(value)))
	if hidden || d.Type == Password || d.isPattern() || classifyURLs(name, value) != notSecret {
		shown = ""
	}
	switch err := p.check(d, value); {
	case err != nil && errors.Is(err, p.patterns.Err()) && shown == "":
		p.fail(name, "%v", p.patterns.Err())
	case err != nil && isAddressList(name) && !hidden: // the value may be a URL with a password
		p.fail(name, "%v", err)
	case err != nil && shown == "":
		p.fail(name, "the value is not valid")
	case err != nil && d.Type == Patterns: // err already quotes the invalid regular expression
		p.fail(name, "%v", err)
	case err != nil:
		p.fail(name, "%s: %v", strings.TrimSpace(shown), err)
	default:
		p.checkSupport(d, name, strings.TrimSpace(value), shown)
	}
}

// resolve replaces the ${provider:…} references in a value. It fails once the references of
// all properties together exceed maxResolvedBytes.
func (p *parser) resolve(written string) (value string, hidden bool, err error) {
	if p.resolved > maxResolvedBytes && reference.MatchString(written) {
		return "", true, errResolvedLimit
	}
	value, hidden, err = p.references.resolve(written, readText)
	if p.resolved += max(0, len(value)-len(written)); hidden && p.resolved > maxResolvedBytes {
		return "", true, errResolvedLimit
	}
	return value, hidden, err
}

// check validates a property value. The regular expressions of all properties share one size
// limit, which p.patterns enforces.
func (p *parser) check(d Definition, value string) error {
	if d.Type == Patterns {
		if _, err := p.patterns.ParseMatcher(strings.TrimSpace(value)); err != nil || d.Check == nil {
			return err
		}
	}
	return d.check(value)
}

// checkSupport records a warning or an error if cdcd does not support a well-formed value.
func (p *parser) checkSupport(d Definition, name, value, shown string) {
	switch d.Support {
	case Supported, Ignored:
	case Renamed:
		p.untranslated = append(p.untranslated, name)
	case Warned:
		if d.isPattern() {
			p.warnIgnored(d, name, "has no effect: %s%s", d.Note, p.spellingHint(name))
			return
		}
		if !d.supportsValue(value) {
			p.warnIgnored(d, name, "%shas no effect: %s", shown, d.Note)
		}
	case Refused:
		if d.isPattern() || !d.supportsValue(value) {
			p.fail(name, "%sis not supported: %s", shown, d.Note)
		}
	}
}

// checkUnset reports an unset property that is required or whose default is unsupported.
func (p *parser) checkUnset(d Definition) {
	switch {
	case d.Required:
		p.fail(d.Name, "is required")
	case d.Support == Refused && !d.supportsValue(d.Default):
		p.fail(d.Name, "defaults to %q, which is not supported: %s", d.Default, d.Note)
	case d.Support == Warned && !d.supportsValue(d.Default):
		p.warn(d.Name, "defaults to %q, which has no effect: %s", d.Default, d.Note)
	}
}

// checkConflicts reports mutually exclusive properties that are both set.
func (p *parser) checkConflicts() {
	for _, d := range p.v.index.exact {
		if d.Excludes != "" && p.v.Set(d.Name) && p.v.Set(d.Excludes) {
			p.fail(d.Name, "must not be set together with %s", d.Excludes)
		}
	}
}

// warnQueryExposure warns if include.query would publish values that other properties hide.
func (p *parser) warnQueryExposure() {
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
		p.warn("include.query", "the published SQL statements contain all their values, including those hidden by %s; set include.query=false to keep them out of the topics", strings.Join(hiding, ", "))
	}
}

// hidesColumns reports whether a property excludes, masks or truncates columns.
func hidesColumns(name string) bool {
	return name == "column.exclude.list" || name == "column.include.list" || strings.HasPrefix(name, "column.mask.") || strings.HasPrefix(name, "column.truncate.")
}

// checkUnknownNames warns about unknown properties. It rejects a likely misspelling of a mask,
// filter or store property, because ignoring it would expose data. Options under an alias in
// converters or post.processors are not checked here.
func (p *parser) checkUnknownNames() {
	aliases := append(p.v.List("converters"), p.v.List("post.processors")...)
	for _, name := range p.unknown {
		if slices.ContainsFunc(aliases, func(a string) bool { return strings.HasPrefix(name, a+".") }) {
			continue
		}
		if looksLikeColumnMask(name) {
			p.fail(name, "unknown property; ignoring it, as Debezium does, would publish values unmasked or untruncated")
			continue
		}
		if p.couldConfigureStore(name) {
			p.fail(name, "unknown property, and ignoring it could send values to the wrong store or omit their encryption%s", p.spellingHint(name))
			continue
		}
		if strings.HasPrefix(strings.ToLower(name), "cdcd.archive.") && p.v.Set("cdcd.archive.enabled") {
			p.fail(name, "unknown property, and ignoring it could give the archive the wrong store, key or retention%s", p.spellingHint(name))
			continue
		}
		if strings.HasPrefix(strings.ToLower(name), "cdcd.sink.") {
			p.fail(name, "unknown property, and ignoring it could send records to the wrong destination%s", p.spellingHint(name))
			continue
		}
		if suggestion := p.v.index.suggestName(name); slices.Contains(captureLists(), suggestion) && !p.v.Set(suggestion) {
			p.fail(name, "unknown property; did you mean %s? Ignoring it, as Debezium does, would publish the data that it should filter out", suggestion)
			continue
		}
		p.warn(name, "unknown property, which has no effect%s", p.spellingHint(name))
	}
}

// couldConfigureStore reports whether an unknown name may be meant for a configured object store.
func (p *parser) couldConfigureStore(name string) bool {
	name, hasURL := strings.ToLower(name), p.v.Set("cdcd.large.store.url") || p.v.Set("cdcd.store.url")
	return (strings.HasPrefix(name, "cdcd.large.") && hasURL) ||
		(strings.HasPrefix(name, "cdcd.store.") && (hasURL || p.v.Set("cdcd.archive.enabled")))
}

func captureLists() []string {
	return []string{
		"database.include.list", "database.exclude.list", "table.include.list", "table.exclude.list", "column.include.list", "column.exclude.list",
	}
}

func (p *parser) spellingHint(name string) string {
	for _, list := range captureLists() {
		if strings.HasPrefix(list, name+".") && !p.v.Set(list) {
			return "; did you mean " + list + "? Without that filter, more data is published"
		}
	}
	if s := p.v.index.suggestName(name); s != "" {
		return "; did you mean " + s + "?"
	}
	return ""
}
