package released_test

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/released"
)

// has waits until look returns every line that the named fixture recorded for the release.
func has(t *testing.T, release released.Release, name string, look func() []string) {
	t.Helper()
	path := fixturePath(release, "docs/"+name)
	if recording() == release {
		if err := os.WriteFile(path, []byte(strings.Join(look(), "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	var missing []string
	if !wait.Within(wait.Timeout, func() bool {
		now := look()
		missing = slices.DeleteFunc(strings.Split(strings.TrimSpace(string(text)), "\n"), func(line string) bool { return slices.Contains(now, line) })
		return len(missing) == 0
	}) {
		t.Errorf("missing since release %s:\n%s", release, strings.Join(missing, "\n"))
	}
}

// TestDocuments_Flags compares the commands with their flags, and what counts without them.
func TestDocuments_Flags(t *testing.T) {
	path := binary(t)
	all := flags(t, path, "cdcd")
	// This flag had no default in 0.3. The default locates a node, and supplies no converter settings;
	// see TestReleasedFlags_ContractSchemaConfig in cmd/cdcd.
	if flag := "cdcd contract schema --config string"; slices.Contains(all, flag+` (default "cdcd.yaml")`) {
		all = append(all, flag)
	}
	forEachRelease(t, func(t *testing.T, release released.Release) {
		t.Helper()
		accepted := slices.Concat(all, hiddenFlags(t, path, release, all))
		has(t, release, "flags.txt", func() []string { return accepted })
	})
}

// hiddenFlags returns the release's flags that the help omits, but that still accept a value.
// TestReleasedFlags_HiddenKeepTheirMeaning in cmd/cdcd checks their types, defaults and effects.
func hiddenFlags(t *testing.T, path string, release released.Release, shown []string) (hidden []string) {
	t.Helper()
	text, _ := os.ReadFile(fixturePath(release, "docs/flags.txt")) // missing until the release is recorded
	for _, m := range regexp.MustCompile(`(?m)^(cdcd .*?--\S+) \w.*$`).FindAllStringSubmatch(string(text), -1) {
		if slices.ContainsFunc(shown, func(line string) bool { return strings.HasPrefix(line+" ", m[1]+" ") }) {
			continue
		}
		out, _ := exec.CommandContext(t.Context(), path, strings.Fields(m[1])[1:]...).CombinedOutput()
		if strings.Contains(string(out), "flag needs an argument") {
			hidden = append(hidden, m[0])
		}
	}
	return hidden
}

var (
	commandLine = regexp.MustCompile(`(?m)^  (\w[\w-]*) +[A-Z]`)
	flagLine    = regexp.MustCompile(`(?m)^ +(?:-\w, )?--(\S+)( \w+)? {2,}.*?( \(default .*\))?$`)
)

// flags are the flags of a command and of those below it, a line for each.
func flags(t *testing.T, path, command string) (all []string) {
	t.Helper()
	help, err := exec.CommandContext(t.Context(), path, append(strings.Fields(command)[1:], "--help")...).Output()
	if err != nil {
		t.Fatalf("%s --help: %v", command, err)
	}
	all = append(all, command)
	commands, options, _ := strings.Cut(string(help), "\nFlags:\n")
	// Releases 0.1 and 0.2 have another placeholder, and only the first of the default files.
	options = strings.NewReplacer(
		"--output format ", "--output form ",
		"(default: ./cdcd.yaml, then /etc/cdcd/cdcd.yaml)", `(default "cdcd.yaml")`,
	).Replace(options)
	for _, m := range flagLine.FindAllStringSubmatch(options, -1) {
		all = append(all, command+" --"+m[1]+m[2]+m[3])
	}
	_, commands, _ = strings.Cut(commands, "\nAvailable Commands:\n")
	for _, m := range commandLine.FindAllStringSubmatch(commands, -1) {
		if m[1] != "completion" && m[1] != "help" {
			all = append(all, flags(t, path, command+" "+m[1])...)
		}
	}
	return all
}

var sample = regexp.MustCompile(`(?m)^((?:cdcd|debezium)_\w+)(?:\{([^}]*)\})? `)

// metrics are the names of the daemon's metrics, with those of their labels.
func (r *reader) metrics() (all []string) {
	text, _ := r.request(http.MethodGet, "/metrics")
	for _, m := range sample.FindAllStringSubmatch(text, -1) {
		all = append(all, m[1]+"{"+regexp.MustCompile(`="[^"]*"`).ReplaceAllString(m[2], "")+"}")
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// status has the names in the JSON of /status, each behind those that it is in.
func (r *reader) status() (all []string) {
	text, _ := r.request(http.MethodGet, "/status")
	_, text, _ = strings.Cut(text, "\n")
	return fieldPaths("", text)
}

// commandFields returns the paths of the JSON fields that each command prints.
func (r *reader) commandFields() (all []string) {
	lines := []string{
		"cdcd check --output json connectors.d",
		"cdcd check --connect --config cdcd.yaml --output json connectors.d",
		"cdcd cluster status --json",
		"cdcd connectors list --json",
		"cdcd connectors offsets shop",
	}
	if r.release >= released.V03 {
		lines = append(lines,
			"cdcd status --json",
			"cdcd archive ls --connector shop --json",
			"cdcd archive verify --connector shop --json",
			"cdcd contract check migrations --schema schema.sql --database shop --contract contracts --json",
			"cdcd verify shop shop.customers --work-dir . --json",
		)
	}
	if r.release >= released.V04 {
		lines = append(lines,
			"cdcd status shop --json",
			"cdcd marks list shop --json",
			"cdcd marks list shop --verifications --json",
			"cdcd dead-letters shop --json",
			"cdcd offsets show shop --json",
			"cdcd schema show shop --table shop.customers --json",
		)
	}
	for _, line := range lines {
		text, _ := r.command(line + " 2>/dev/null") // without the progress
		paths := fieldPaths(line+": ", text)
		if len(paths) == 0 && recording() != "" {
			r.t.Fatalf("%s printed no JSON:\n%s", line, text)
		}
		all = append(all, paths...)
	}
	// An archive that starts during the initial snapshot starts at a position without a file.
	return slices.DeleteFunc(all, func(path string) bool { return strings.Contains(path, "/ranges/from/") })
}

// fieldPaths returns the sorted paths of all fields in a JSON document, each after prefix.
func fieldPaths(prefix, text string) []string {
	var answer any
	if json.Unmarshal([]byte(text), &answer) != nil {
		return nil
	}
	all := names(prefix, answer)
	slices.Sort(all)
	return slices.Compact(all)
}

func names(in string, v any) (all []string) {
	switch v := v.(type) {
	case map[string]any:
		for name, inner := range v {
			all = append(append(all, in+"/"+name), names(in+"/"+name, inner)...)
		}
	case []any:
		for _, inner := range v {
			all = append(all, names(in, inner)...)
		}
	}
	return all
}

var propertyRow = regexp.MustCompile("(?m)^\\| `(\\S+)` \\| (.+?) \\| (?:`(.*?)`)? \\| (?:\\*\\*(.+?)\\*\\*(: required)?|today )")

// TestDocuments_Properties compares the properties of connectors: each is still known, with
// the same type and default, and takes the same values; what had its effect has it.
func TestDocuments_Properties(t *testing.T) { forEachRelease(t, testProperties) }

func testProperties(t *testing.T, release released.Release) {
	t.Helper()
	text, err := os.ReadFile(fixturePath(release, "docs/properties.md"))
	if err != nil {
		t.Fatal(err)
	}
	known := map[string]property.Definition{}
	for _, s := range property.Table() {
		for _, d := range s.Rows {
			known[d.Name] = d
		}
	}
	rows := propertyRow.FindAllStringSubmatch(string(text), -1)
	if want := strings.Count(string(text), "\n| `"); len(rows) != want || want < 200 {
		t.Fatalf("%d rows are read, of %d", len(rows), want)
	}
	for _, m := range rows {
		name, kind, preset, support, required := m[1], m[2], m[3], m[4], m[5] != ""
		d, ok := known[name]
		switch {
		case !ok:
			t.Errorf("%s is not known any more", name)
		case d.Default != preset:
			t.Errorf("%s: the default was %q, and is %q", name, preset, d.Default)
		case d.Required && !required:
			t.Errorf("%s is required now", name)
		case support != "refused" && !takes(d, kind):
			t.Errorf("%s: was %s, and is %s %q", name, kind, d.Type, d.Choices)
		case name == "sourceinfo.struct.maker": // refused only with a class for which the release wrote wrong records
		case support == "yes" && d.Support != property.Supported, support != "refused" && d.Support == property.Refused:
			t.Errorf("%s: cdcd did more with it: %s", name, support)
		}
	}
}

// takes tells whether a property is of a type, or has all of the choices that stand in its
// place.
func takes(d property.Definition, kind string) bool {
	if !strings.HasPrefix(kind, "`") {
		return string(d.Type) == kind
	}
	for choice := range strings.SplitSeq(kind, ", ") {
		if !slices.Contains(d.Choices, strings.Trim(choice, "`")) {
			return false
		}
	}
	return true
}

// TestDocuments_Settings checks that every cdcd.yaml key of each release is still documented. A
// test in package daemon compares that page with the code.
func TestDocuments_Settings(t *testing.T) { forEachReleaseSince(t, released.V02, testSettings) }

func testSettings(t *testing.T, release released.Release) {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	keys, err := os.ReadFile(fixturePath(release, "docs/settings.txt"))
	if err != nil {
		t.Fatal(err)
	}
	for key := range strings.FieldsSeq(string(keys)) {
		if !strings.Contains(string(page), "\n| `"+key+"` |") {
			t.Errorf("docs/reference/configuration.md no longer lists %s", key)
		}
	}
}
