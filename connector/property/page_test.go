package property

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/doctest"
)

func TestDocs(t *testing.T) { doctest.Check(t, "reference/properties.md", renderPage()) }

// TestDocs_CoversTable checks that the page, with its prefixes expanded, lists exactly the
// properties of the table, each with its default, values and note.
func TestDocs_CoversTable(t *testing.T) {
	entries := parsePage(t, renderPage())
	for name, d := range rowsByName() {
		entry, ok := entries[name]
		if !ok {
			t.Errorf("the page does not list %s", name)
			continue
		}
		delete(entries, name)
		facts := append([]string{d.purpose, code(d.Default), d.Excludes}, d.Choices...)
		if !isConverterClass(d) { // its note is the error for other classes
			facts = append(facts, d.Note)
		}
		for _, value := range d.Works {
			dot := strings.LastIndexByte(value, '.')
			facts = append(facts, value[:max(dot, 0)], value[dot+1:])
		}
		for _, fact := range facts {
			if !strings.Contains(entry, fact) {
				t.Errorf("the entry for %s lacks %q: %s", name, fact, entry)
			}
		}
	}
	for name := range entries {
		t.Errorf("the page lists %s, which is not in the table", name)
	}
}

// parsePage returns the list entry of each property, by full name.
func parsePage(t *testing.T, page string) map[string]string {
	t.Helper()
	parenthesis := regexp.MustCompile(` \([^)]*\)`)
	entries := map[string]string{}
	for _, section := range strings.Split(strings.ReplaceAll(page, "\n  -", ""), "\n##")[1:] {
		prefixes := []string{""}
		for line := range strings.Lines(section) {
			if strings.HasPrefix(line, "Prefix") {
				prefixes = expandPrefixes(codeSpans(line))
			}
			if !strings.HasPrefix(line, "- ") {
				continue
			}
			names, _, _ := strings.Cut(parenthesis.ReplaceAllString(line, ""), ": ")
			for _, option := range codeSpans(names) {
				for _, prefix := range prefixes {
					name := prefix + fillSide(option, prefix)
					if entries[name] != "" {
						t.Errorf("the page lists %s twice", name)
					}
					entries[name] = fillSide(line, prefix)
				}
			}
		}
	}
	return entries
}

func codeSpans(text string) (spans []string) {
	for i, part := range strings.Split(text, "`") {
		if i%2 == 1 {
			spans = append(spans, part)
		}
	}
	return spans
}

const pageIntro = "# Connector properties\n\n" +
	"These are the properties of a [connector file](../guides/connectors.md). They have Debezium's names; those with `cdcd.`, and `debezium.version`, are cdcd's own. " +
	"Any value may be a [reference](../guides/secrets.md), such as `${env:NAME}`. " +
	"An unknown name causes a warning, or an error if it resembles a masking, truncation or capture property.\n\n" +
	"Entries read `name` (type, `default`); `cdcd init` overrides several defaults. Lists are comma-separated. " +
	"A property with \"since\" needs a [finalized upgrade](../guides/upgrade.md#finalize) to that release. " +
	"A regex list contains [Java regular expressions](transforms.md#regular-expressions) that match whole names, ignoring case. " +
	"`<side>` is `key` or `value`, and `<converter>` is `key.converter`, `value.converter` or, for CloudEvents, `value.converter.avro`.\n"

// optionGroup prints options once if they are identical under all of its prefixes.
type optionGroup struct {
	section  string // the section that defines the options under the first prefix
	title    string // empty if the group needs no subheading
	prefixes []string
	contains string // selects only options whose names contain this string
	rows     []Definition
}

func optionGroups() []*optionGroup {
	side, converter := []string{"<side>.converter."}, []string{"<converter>."}
	return []*optionGroup{
		{section: "Converters", title: "General options", prefixes: side},
		{
			section: "Converters", title: "JsonConverter",
			prefixes: []string{"<side>.converter.", "<side>.converter.delegate.converter.type.", "header.converter."},
		},
		{section: "Converters", title: "CloudEventsConverter", prefixes: []string{"value.converter."}},
		{section: "Converters", title: "Schema registry", prefixes: converter},
		{section: "Converters", title: "Registry authentication", prefixes: []string{"<converter>.", "<converter>.schema.registry."}},
		{section: "Converters", title: "Apicurio", prefixes: converter, contains: "apicurio."},
		{section: "Protobuf and JSON Schema", prefixes: side},
		{
			section: "Producer", title: "Kafka security",
			prefixes: []string{"producer.override.", "signal.consumer."},
		},
		{
			section: "Producer", title: "Keystores for Kafka and registries",
			prefixes: []string{"producer.override.ssl.", "signal.consumer.ssl.", "<converter>.schema.registry.ssl.", "<converter>.apicurio.registry.request.ssl."},
		},
	}
}

func expandPrefixes(prefixes []string) (all []string) {
	for _, prefix := range prefixes {
		switch first, rest, _ := strings.Cut(prefix, "."); first {
		case "<side>":
			all = append(all, "key."+rest, "value."+rest)
		case "<converter>":
			all = append(all, "key.converter."+rest, "value.converter."+rest, "value.converter.avro."+rest)
		default:
			all = append(all, prefix)
		}
	}
	return all
}

// fillSide replaces <side> in text with the first segment of prefix.
func fillSide(text, prefix string) string {
	side, _, _ := strings.Cut(prefix, ".")
	return strings.ReplaceAll(text, "<side>", side)
}

// keySide matches the segment of an option or note that repeats the converter's side.
var keySide = regexp.MustCompile(`\bkey(\.(?:subject|schema|globalId|contentId))`)

func rowsByName() map[string]Definition {
	rows := map[string]Definition{}
	for _, s := range Table() {
		for _, d := range s.Rows {
			rows[d.Name] = d
		}
	}
	return rows
}

// claim moves d and its equivalents from remaining to the group, if every prefix has one.
func (g *optionGroup) claim(d Definition, remaining map[string]Definition) {
	prefixes := expandPrefixes(g.prefixes)
	option, ok := strings.CutPrefix(d.Name, prefixes[0])
	if !ok || !strings.Contains(option, g.contains) {
		return
	}
	d.Name, d.Note = keySide.ReplaceAllString(option, "<side>$1"), keySide.ReplaceAllString(d.Note, "<side>$1")
	normalize := func(row Definition) Definition {
		row.Name = d.Name
		return row
	}
	for _, prefix := range prefixes {
		other, ok := remaining[prefix+fillSide(d.Name, prefix)]
		if !ok || fillSide(renderRows(normalize(other)), prefix) != fillSide(renderRows(normalize(d)), prefix) {
			return
		}
	}
	for _, prefix := range prefixes {
		delete(remaining, prefix+fillSide(d.Name, prefix))
	}
	g.rows = append(g.rows, normalize(d))
}

// groupOptions fills the groups, and returns the rows that belong to none.
func groupOptions(groups []*optionGroup) map[string]Definition {
	remaining, table := rowsByName(), Table()
	// Groups with more prefixes go first. Among equals, the later one is more specific.
	byPrefixes := slices.SortedStableFunc(slices.Values(groups), func(a, b *optionGroup) int {
		return len(expandPrefixes(a.prefixes)) - len(expandPrefixes(b.prefixes))
	})
	for _, g := range slices.Backward(byPrefixes) {
		for _, d := range table[slices.IndexFunc(table, func(s Section) bool { return s.Title == g.section })].Rows {
			g.claim(d, remaining)
		}
	}
	return remaining
}

func renderPage() string {
	groups := optionGroups()
	remaining := groupOptions(groups)
	parts := []string{pageIntro, renderContents()}
	for _, s := range Table() {
		rows := slices.DeleteFunc(s.Rows, func(d Definition) bool { return remaining[d.Name].Name == "" })
		parts = append(parts, paragraph("## "+s.Title), renderRows(rows...))
		for _, g := range groups {
			if g.section == s.Title {
				parts = append(parts, g.render())
			}
		}
	}
	return strings.Join(parts, "")
}

func renderContents() string {
	var links []string
	for _, s := range Table() {
		links = append(links, "["+s.Title+"](#"+strings.ToLower(strings.ReplaceAll(s.Title, " ", "-"))+")")
	}
	return paragraph(strings.Join(links, " · "))
}

func (g *optionGroup) render() string {
	heading, label := "", "Prefix: "
	if g.title != "" {
		heading = "### " + g.title
	}
	if len(g.prefixes) > 1 {
		label = "Prefixes: "
	}
	return paragraph(heading) + paragraph(label+codeList(g.prefixes)) + renderRows(g.rows...)
}

func paragraph(text string) string {
	if text == "" {
		return ""
	}
	return "\n" + text + "\n"
}

// renderRows prints one list per degree of support. Rows with the same note share an entry.
func renderRows(rows ...Definition) string {
	labels := map[Support]string{
		Renamed: "**Accepted with a warning** if `topic.prefix` is unset, and otherwise ignored:",
		Refused: "**Refused** if changed:", Warned: "**Ignored with a warning** if changed:", Ignored: "**No effect**:",
	}
	var b strings.Builder
	for _, support := range []Support{Supported, Renamed, Refused, Warned, Ignored} {
		var entries, notes []string
		for _, d := range rows {
			if displayedSupport(d) != support {
				continue
			}
			note := renderNote(d)
			if i := slices.Index(notes, note); note != "" && i >= 0 {
				entries[i] += ", " + renderName(d)
			} else {
				entries, notes = append(entries, "- "+renderName(d)), append(notes, note)
			}
		}
		for i, note := range notes {
			if note != "" {
				entries[i] += ": " + note
			}
		}
		if len(entries) > 0 {
			b.WriteString(paragraph(labels[support]) + paragraph(strings.Join(entries, "\n")))
		}
	}
	return b.String()
}

func isConverterClass(d Definition) bool { return strings.HasSuffix(d.Name, ".converter") }

// displayedSupport shows converters as supported: only unknown classes are refused.
func displayedSupport(d Definition) Support {
	if isConverterClass(d) {
		return Supported
	}
	return d.Support
}

func renderName(d Definition) string {
	var parts []string
	switch {
	case d.Type == Choice && d.Support == Supported: // the description lists the choices
		parts = append(parts, code(d.Default))
	case d.Type == Choice:
		choices := codeList(d.Choices)
		if d.Default != "" {
			choices = strings.Replace(choices, code(d.Default), "**"+code(d.Default)+"**", 1)
		}
		parts = append(parts, choices)
	case d.Type == Text, d.Type == Bool && d.Default != "":
		parts = append(parts, code(d.Default))
	default:
		parts = append(parts, string(d.Type), code(d.Default))
	}
	if d.Required {
		parts = append(parts, "required")
	}
	if d.level > 2 { // the additions of 0.2 vary by prefix
		parts = append(parts, fmt.Sprintf("since 0.%d", d.level))
	}
	if details := joinNonEmpty(parts, ", "); details != "" {
		return code(d.Name) + " (" + details + ")"
	}
	return code(d.Name)
}

func renderNote(d Definition) string {
	if d.Support == Renamed {
		return "now " + code(d.Note)
	}
	if isConverterClass(d) {
		return d.purpose + renderClasses(d)
	}
	parts := []string{d.purpose, d.Note}
	if d.Support != Supported {
		parts[1] += "."
		if d.purpose != "" {
			parts[1] = "Not configurable: " + parts[1]
		}
	}
	if d.Excludes != "" {
		parts = append(parts, "Conflicts with "+code(d.Excludes)+".")
	}
	if others := slices.DeleteFunc(slices.Clone(d.Works), func(v string) bool { return v == d.Default }); len(others) > 0 {
		parts = append(parts, codeList(others)+" also works.")
	}
	return joinNonEmpty(parts, " ")
}

// renderClasses lists converter classes by package. Keys and values share one list.
func renderClasses(d Definition) string {
	if d.Name == "key.converter" {
		d = tableIndex().exact["value.converter"]
	}
	var packages, qualified []string
	names := map[string][]string{}
	for _, class := range d.Works {
		dot := strings.LastIndexByte(class, '.')
		if dot < 0 {
			continue
		}
		pkg, name := class[:dot], code(class[dot+1:])
		if !slices.Contains(d.Works, class[dot+1:]) {
			qualified = append(qualified, class)
			continue
		}
		if slices.Contains(valueOnlyConverters(), class) {
			name += " (values only)"
		}
		if names[pkg] == nil {
			packages = append(packages, pkg)
		}
		names[pkg] = append(names[pkg], name)
	}
	lines := []string{" The package name is optional."}
	for _, pkg := range packages {
		lines = append(lines, code(pkg)+": "+strings.Join(names[pkg], ", "))
	}
	if len(qualified) > 0 {
		lines = append(lines, "by full name only: "+codeList(qualified))
	}
	return strings.Join(lines, "\n  - ")
}

func joinNonEmpty(parts []string, separator string) string {
	return strings.Join(slices.DeleteFunc(parts, func(s string) bool { return s == "" }), separator)
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

func codeList(values []string) string { return code(strings.Join(values, "`, `")) }
