package configfile

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// quarkusConfig holds the active properties of an application.properties file. It records which
// ones were read, so that unused properties can be reported.
type quarkusConfig struct {
	entries  map[string]entry // by name without profile
	used     map[string]bool
	expanded int // bytes of expressions evaluated
	warnings []string
	errs     []string
}

// normalizeName converts the name of an environment variable, such as DEBEZIUM_SINK_TYPE, to a
// property name.
func normalizeName(name string) string {
	if strings.HasPrefix(name, "DEBEZIUM_") || strings.HasPrefix(name, "debezium_") || strings.HasPrefix(name, "QUARKUS_") {
		return strings.ToLower(strings.ReplaceAll(name, "_", "."))
	}
	return name
}

// cutProfiles splits a name such as %dev,test.name.
func cutProfiles(written string) (profiles []string, name string) {
	if list, name, ok := strings.Cut(written, "."); ok && strings.HasPrefix(list, "%") {
		return strings.Split(list[1:], ","), name
	}
	return nil, written
}

// loadEntries selects the entries of the active profiles. A later profile overrides an earlier
// one, and %a.name overrides %a,b.name.
func (q *quarkusConfig) loadEntries(entries []entry) (active []string) {
	q.entries, q.used = map[string]entry{}, map[string]bool{}
	for _, e := range entries {
		if profiles, _ := cutProfiles(e.name); profiles == nil {
			q.entries[e.name] = e
		}
	}
	priority := map[string]int{}
	active = splitList(cmp.Or(q.readLiteral("quarkus.profile"), "prod"))
	for i, profile := range active {
		priority[profile] = i + 1
	}
	best := map[string][]int{}
	for _, e := range entries {
		profiles, name := cutProfiles(e.name)
		rank := []int{0, -len(profiles)}
		for _, profile := range profiles {
			rank[0] = max(rank[0], priority[profile])
		}
		switch {
		case rank[0] > 0 && slices.Compare(rank, best[name]) >= 0:
			q.entries[name], best[name] = e, rank
		case rank[0] == 0 && profiles != nil && !strings.HasPrefix(name, "quarkus."):
			q.warnings = append(q.warnings, e.location()+": has no effect, because quarkus.profile does not select its profile")
		}
	}
	return active
}

// checkOtherSources reports configuration that Quarkus would load in addition to the file.
func (q *quarkusConfig) checkOtherSources(path string, profiles []string) {
	for _, framework := range []string{"quarkus", "smallrye"} {
		for _, name := range []string{framework + ".config.locations", framework + ".config.profile.parent"} {
			if q.entries[name].value != "" {
				q.fail(name, "is not supported; set those properties directly in this file")
			}
		}
	}
	for _, profile := range profiles {
		other := "application-" + profile + ".properties"
		if _, err := os.Stat(filepath.Join(filepath.Dir(path), other)); err == nil && filepath.Base(path) == "application.properties" {
			q.errs = append(q.errs, other+" overrides this file in Debezium Server; merge the two files")
		}
	}
	for _, variable := range os.Environ() {
		written, _, _ := strings.Cut(variable, "=")
		name := normalizeName(written)
		if name == "quarkus.profile" || hasAnyPrefix(name, sourcePrefix, "debezium.sink.", formatPrefix, "debezium.transforms", "debezium.predicates") {
			q.warn(name, "is set in the environment, which cdcd reads only through ${NAME} in this file")
		}
	}
}

// listOptions returns the sorted names that start with prefix, without the prefix.
func (q *quarkusConfig) listOptions(prefix string) (options []string) {
	for name := range q.entries {
		if option, ok := strings.CutPrefix(name, prefix); ok {
			options = append(options, option)
		}
	}
	slices.Sort(options)
	return options
}

// readValue returns a property's value, with references in place of environment variables.
func (q *quarkusConfig) readValue(name string) string {
	return (&expansion{config: q}).expandProperty(name)
}

// readLiteral returns a property's trimmed value, with environment variables resolved. It is for
// values that control the translation, never for secrets.
func (q *quarkusConfig) readLiteral(name string) string {
	return strings.TrimSpace((&expansion{config: q, resolve: true}).expandProperty(name))
}

func (q *quarkusConfig) warn(name, text string) {
	q.warnings = append(q.warnings, q.locate(name)+": "+text)
}

func (q *quarkusConfig) fail(name, format string, args ...any) {
	q.errs = append(q.errs, q.locate(name)+": "+fmt.Sprintf(format, args...))
}

// locate returns a property's name for a message, with its line if the file sets it.
func (q *quarkusConfig) locate(name string) string {
	if e, ok := q.entries[name]; ok {
		return e.location()
	}
	return publicName(name)
}

func (e entry) location() string { return fmt.Sprintf("%s (line %d)", publicName(e.name), e.line) }

func splitList(list string) []string { return strings.Fields(strings.ReplaceAll(list, ",", " ")) }

func hasAnyPrefix(name string, prefixes ...string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}
