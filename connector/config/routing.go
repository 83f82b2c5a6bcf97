package config

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"cdcd/connector/property"
	"cdcd/sink/format"
)

// namingProperties choose a table's topic before the transforms.
var namingProperties = []string{"topic.prefix", "topic.delimiter", "topic.naming.strategy", "topic.regex", "topic.replacement", "cdcd.topic.escape.names"}

// IsRoutingProperty reports whether a property can change the topic of a table's records.
func IsRoutingProperty(name string) bool {
	return slices.Contains(namingProperties, name) || name == "database.server.name" || isChainProperty(name)
}

func isChainProperty(name string) bool {
	group, _, _ := strings.Cut(name, ".")
	return group == "transforms" || group == "predicates"
}

// encodeProperties encodes the transforms and the named properties.
func encodeProperties(v property.Values, names []string) func() (text string, secret bool) {
	values, secret := url.Values{}, false
	for name, value := range v.Under("") {
		if isChain := isChainProperty(name); isChain || slices.Contains(names, name) {
			values.Set(name, value)
			secret = secret || isChain || v.Reference(name) != ""
		}
	}
	text := values.Encode()
	return func() (string, bool) { return text, secret }
}

// dropProperties decide with the transforms whether a change has a record.
var dropProperties = []string{
	"skipped.operations", "skip.messages.without.change", "column.include.list", "column.exclude.list",
	"gtid.source.includes", "gtid.source.excludes", "gtid.source.filter.dml.events",
}

// DropOptions returns a digest of the options that drop changes without reporting them. It has only 16
// bits, so that it cannot confirm a guess of a secret in a transform.
func (c Config) DropOptions() string {
	text := ""
	if c.drops != nil {
		text, _ = c.drops()
	}
	sum := sha256.Sum256(fmt.Append(nil, text, c.Snapshot.Streams()))
	return hex.EncodeToString(sum[:2])
}

// Routing returns the properties that choose the topics of tables, in a format that can be stored.
// The text is secret if it contains a transform or the value of a ${provider:…} reference.
func (c Config) Routing() (text string, secret bool) {
	if c.routing == nil {
		return "", false
	}
	return c.routing()
}

// ColumnRules returns the column lists, truncations, masks and hashes as a JSON array of names and values,
// in order of precedence. A digest of 16 bits replaces each salt. The text is secret if it contains the
// value of a ${provider:…} reference.
func (c Config) ColumnRules() (text string, secret bool) {
	if c.rules == nil {
		return "[]", false
	}
	return c.rules()
}

func encodeColumnRules(v property.Values, mappers []format.Mapper) func() (text string, secret bool) {
	values, pairs, secret := v.Under("column."), [][2]string{}, false
	precedence := func(rest string) int {
		name := property.PublicName("column." + rest)
		return slices.IndexFunc(mappers, func(m format.Mapper) bool { return m.Property == name })
	}
	names := slices.Sorted(maps.Keys(values))
	slices.SortStableFunc(names, func(a, b string) int { return precedence(a) - precedence(b) })
	for _, rest := range names {
		name := "column." + rest
		if kind, _, _ := strings.Cut(rest, "."); !slices.Contains([]string{"include", "exclude", "mask", "truncate"}, kind) || v.Matcher(name) == nil {
			continue
		}
		secret = secret || v.Reference(name) != ""
		if public, salt, ok := strings.Cut(name, ".with.salt."); ok {
			sum := sha256.Sum256([]byte(salt))
			name = public + "." + hex.EncodeToString(sum[:2])
		}
		pairs = append(pairs, [2]string{name, strings.TrimSpace(values[rest])})
	}
	text, _ := json.Marshal(pairs) // it has only strings
	return func() (string, bool) { return string(text), secret }
}

// FormatWithRouting returns c.Format without contracts, and with the topic names and transforms of
// a result of [Config.Routing]. The result only describes records, and must not publish any.
func (c Config) FormatWithRouting(text string) format.Config {
	values, _ := url.ParseQuery(text) // Routing wrote it
	props := map[string]string{}
	for name := range values {
		props[name] = values.Get(name)
	}
	v, _, _ := property.Inspect(props) // the required properties of the connection are missing
	p := &parser{merged: mergedProps{props: props}, v: v, legacy: c.Format.LegacyKeys}
	f := c.Format
	f.TopicPrefix, f.TopicDelimiter, f.Naming = v.Text("topic.prefix"), v.Text("topic.delimiter"), p.parseNaming()
	f.Transforms, f.Contracts = p.parseTransforms(), nil
	return f
}
