package property

import (
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var rewrite = flag.Bool("rewrite", false, "regenerate docs/reference/properties.md")

const pagePath = "../../docs/reference/properties.md"

// TestDocs compares docs/reference/properties.md with the table; -rewrite regenerates it.
func TestDocs(t *testing.T) {
	want := renderPage()
	if *rewrite {
		if err := os.WriteFile(pagePath, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(pagePath)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) != want {
		t.Error("docs/reference/properties.md is out of date: go test ./connector/property -run TestDocs -rewrite")
	}
}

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
		facts := append([]string{d.Note, code(d.Default), d.Excludes}, d.Choices...)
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
	"This page lists every MySQL and MariaDB connector property of Debezium 3.6 and 3.7, Kafka Connect and cdcd. It is generated from `connector/property`.\n\n" +
	"Entries read `name` (type, `default`). Properties without a type are strings, or booleans if the default is `true` or `false`. Among choices, the default is bold. " +
	"A wildcard (`*`, `<option>`) covers the names not listed elsewhere. Properties are supported unless marked:\n\n" +
	"- **Refused**: a non-default value prevents startup, because ignoring it would change the records.\n" +
	"- **Warning**: a non-default value is ignored with a warning at startup.\n" +
	"- **No effect**: accepted and ignored.\n" +
	"- **since**: the release that added it. After upgrading, [finalize](../guides/cluster.md#upgrade-to-a-new-release) the cluster before setting it.\n\n" +
	"Unknown names cause a warning, or an error if they resemble a masking, truncation or capture property. " +
	"Any value may be a [reference](../guides/secrets.md), such as `${env:NAME}` or `${file:/path}`. " +
	"Java regular expressions match whole database, table and column names, ignoring case; [a few constructs](transforms.md#regular-expressions) are refused.\n"

var sectionIntros = map[string]string{
	"Converters": "In prefixes and names, `<side>` is `key` or `value`, and `<converter>` is `key.converter`, `value.converter` or, for CloudEvents, `value.converter.avro`.",
	"Old names": "In a Debezium 1.x configuration, which lacks `topic.prefix`, old names work with a warning. " +
		"With `topic.prefix` they have no effect, as in Debezium since 2.0, and a warning describes what is published.",
}

// optionGroup prints options once if they are identical under all of its prefixes.
type optionGroup struct {
	section  string // the section that defines the options under the first prefix
	title    string // empty if the group needs no subheading
	prefixes []string
	contains string // selects only options whose names contain this string
	intro    string
	level    int // a level that intro documents because it varies by prefix
	rows     []Definition
}

func optionGroups() []*optionGroup {
	side, converter := []string{"<side>.converter."}, []string{"<converter>."}
	return []*optionGroup{
		{section: "Converters", title: "General options", prefixes: side},
		{
			section: "Converters", title: "JsonConverter",
			prefixes: []string{"<side>.converter.", "<side>.converter.delegate.converter.type.", "header.converter."},
			intro:    "As in Kafka Connect, these apply only if the converter is also set.",
		},
		{section: "Converters", title: "CloudEventsConverter", prefixes: []string{"value.converter."}},
		{section: "Converters", title: "Schema registry", prefixes: converter},
		{section: "Converters", title: "Registry authentication", prefixes: []string{"<converter>.", "<converter>.schema.registry."}},
		{section: "Converters", title: "Apicurio", prefixes: converter, contains: "apicurio."},
		{section: "Protobuf and JSON Schema", prefixes: side},
		{
			section: "Producer", title: "Kafka security", level: 2,
			prefixes: []string{"producer.override.", "signal.consumer."},
			intro: "Release 0.2 added these options and Kafka's keystore options below. Under `signal.consumer.`, 0.1 already had `security.protocol`, " +
				"`sasl.mechanism`, `sasl.jaas.config`, `ssl.endpoint.identification.algorithm` and both store locations.",
		},
		{
			section: "Producer", title: "Keystores for Kafka and registries", level: 2,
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
		if row.Name = d.Name; row.level == g.level {
			row.level = 0
		}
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
	parts := []string{pageIntro}
	for _, s := range Table() {
		rows := slices.DeleteFunc(s.Rows, func(d Definition) bool { return remaining[d.Name].Name == "" })
		parts = append(parts, paragraph("## "+s.Title), paragraph(sectionIntros[s.Title]), renderRows(rows...))
		for _, g := range groups {
			if g.section == s.Title {
				parts = append(parts, g.render())
			}
		}
	}
	return strings.Join(parts, "")
}

func (g *optionGroup) render() string {
	heading, label := "", "Prefix: "
	if g.title != "" {
		heading = "### " + g.title
	}
	if len(g.prefixes) > 1 {
		label = "Prefixes: "
	}
	return paragraph(heading) + paragraph(label+codeList(g.prefixes)) + paragraph(g.intro) + renderRows(g.rows...)
}

func paragraph(text string) string {
	if text == "" {
		return ""
	}
	return "\n" + text + "\n"
}

// renderRows prints one list per degree of support. Rows with the same note share an entry.
func renderRows(rows ...Definition) string {
	labels := map[Support]string{Refused: "**Refused** if changed:", Warned: "**Warning** if changed:", Ignored: "**No effect**:"}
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
	case d.Name == "database.ssl.mode": // its note lists the choices by flavor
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
	if d.level > 0 {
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
		return d.Note + renderClasses(d)
	}
	var parts []string
	if d.Excludes != "" {
		parts = append(parts, "conflicts with "+code(d.Excludes))
	}
	if others := slices.DeleteFunc(slices.Clone(d.Works), func(v string) bool { return v == d.Default }); len(others) > 0 {
		parts = append(parts, codeList(others)+" also works")
	}
	return joinNonEmpty(append(parts, d.Note), "; ")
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
	lines := []string{". The package name is optional."}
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
