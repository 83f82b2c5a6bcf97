package combination

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// setting is a group of connector properties, generated from one template in options.go. A
// failing configuration is minimized by removing whole settings.
type setting struct {
	template   string
	properties map[string]string
}

// configuration is a generated connector configuration. If two of its settings set the same
// property, the later one wins.
type configuration []setting

// properties returns the connector's properties. Schema change events, tombstones and extended
// headers are off by default, so that a test can toggle them by adding a setting.
func (c configuration) properties() map[string]string {
	all := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "p",
		"database.hostname": "mysql.invalid", "database.user": "root", "database.server.id": "1", "snapshot.fetch.size": "2",
		"include.schema.changes": "false", "tombstones.on.delete": "false", "extended.headers.enabled": "false",
	}
	for _, s := range c {
		for name, value := range s.properties {
			if isList := name == "transforms" || name == "predicates" || name == "converters"; isList && all[name] != "" {
				value = all[name] + "," + value
			}
			all[name] = value
		}
	}
	return all
}

// String returns the configuration as a properties file.
func (c configuration) String() string {
	var b strings.Builder
	all := c.properties()
	for _, name := range slices.Sorted(maps.Keys(all)) {
		b.WriteString(name + "=" + all[name] + "\n")
	}
	return b.String()
}

// chainMatches reports whether a regular expression matches any transforms.* or predicates.*
// property, written as name=value.
func (c configuration) chainMatches(expression string) bool {
	re := compileOptional(expression)
	for name, value := range c.properties() {
		if re != nil && (strings.HasPrefix(name, "transforms.") || strings.HasPrefix(name, "predicates.")) && re.MatchString(name+"="+value) {
			return true
		}
	}
	return false
}

// withoutTemplate returns a copy of the configuration without the properties that were
// generated from the given template.
func (c configuration) withoutTemplate(template string) configuration {
	return slices.DeleteFunc(slices.Clone(c), func(s setting) bool { return s.template == template })
}

// testCase holds the inputs that are generated from one seed.
type testCase struct {
	configuration configuration
	workload      *workload
	option        independentOption // the option that the test toggles
	optionOn      setting
	// restartAt is a random number that selects the checkpoint from which the test restarts the
	// connector.
	restartAt    int
	addContracts bool // the case also runs with contracts
	addIDs       bool // the case also runs with message ids
}

// generator generates the random parts of a test case.
type generator struct {
	*rand.Rand

	unwrapped bool     // an earlier transform extracts the row from the envelope
	added     []string // the fields that earlier transforms have added
	// named lists the optional columns that the configuration refers to, so that every
	// generated table can include them.
	named []column
}

func newGenerator(seed uint64) *generator { return &generator{Rand: rand.New(rand.NewPCG(seed, 0))} }

func drawCase(seed uint64) testCase {
	d := newGenerator(seed)
	c, option := d.drawConfiguration(), pick(d, independentOptions())
	// Prefer provide.transaction.metadata, because it interacts with the most features.
	if d.chance(25) {
		option = independentOptions()[0]
	}
	on := d.drawSetting(option.template, "", "")
	return testCase{
		configuration: c, option: option, optionOn: on, restartAt: d.IntN(1 << 20),
		workload: d.drawWorkload(append(slices.Clone(c), on)), addContracts: d.chance(40), addIDs: d.chance(25),
	}
}

func (d *generator) drawConfiguration() (c configuration) {
	for _, o := range optionTemplates() {
		if d.chance(o.percent) {
			c = append(c, d.drawSetting(o.template, "", ""))
		}
	}
	for _, o := range independentOptions() {
		if d.chance(o.percent) {
			c = append(c, d.drawSetting(o.template, "", ""))
		}
	}
	c = append(c, d.drawChain()...)
	return append(c,
		d.drawSetting(d.drawTemplate(append(converterTemplates(), keyConverters()...)), "key.converter", "key.converter."),
		d.drawSetting(d.drawTemplate(append(converterTemplates(), valueConverters()...)), "value.converter", "value.converter."))
}

func (d *generator) chance(percent int) bool { return d.IntN(100) < percent }

func pick[T any](d *generator, list []T) T { return list[d.IntN(len(list))] }

func (d *generator) drawTemplate(lines []weighted) string {
	total := 0
	for _, l := range lines {
		total += l.weight
	}
	i, n := 0, d.IntN(total)
	for ; n >= lines[i].weight; i++ {
		n -= lines[i].weight
	}
	return lines[i].template
}

// addedField matches the names of the fields that the transforms in options.go add to a record.
var addedField = regexp.MustCompile(`\b(renamed|region|wrapped|added\w*)\b`)

// drawChain generates up to five random transforms. Most get a predicate, because many
// transforms would otherwise fail at the first heartbeat or schema change event.
func (d *generator) drawChain() (chain []setting) {
	for i := range pick(d, []int{0, 1, 1, 2, 2, 2, 3, 3, 4, 5}) {
		template := d.drawTemplate(transformTemplates())
		if !d.unwrapped && d.chance(25) {
			template = unwrap
		}
		alias := fmt.Sprint("t", i)
		prefix := "transforms." + alias + "."
		s := d.drawSetting(template, prefix+"type", prefix)
		if d.chance(6) {
			d.corruptSetting(s)
		}
		s.properties["transforms"] = alias
		predicate := d.drawTemplate(predicateTemplates())
		if strings.Contains(template, "EventRouter") && d.chance(90) {
			predicate = kafka + `predicates.TopicNameMatches; pattern=.*\.outbox`
		} else if d.chance(25) {
			predicate = ""
		}
		if predicate != "" {
			maps.Copy(s.properties, d.drawSetting(predicate, "predicates."+alias+".type", "predicates."+alias+".").properties)
			s.properties["predicates"], s.properties[prefix+"predicate"] = alias, alias
			if d.chance(10) {
				s.properties[prefix+"negate"] = "true"
			}
		}
		d.unwrapped = d.unwrapped || template == unwrap
		d.added = append(d.added, addedField.FindAllString(fmt.Sprint(s.properties), -1)...)
		chain = append(chain, s)
	}
	return chain
}

// corruptSetting sets one property of a setting to a value that is probably invalid.
func (d *generator) corruptSetting(s setting) {
	name, value := pick(d, slices.Sorted(maps.Keys(s.properties))), pick(d, []string{"", "x", "-1", ",", ":", ".", "(", "$9", "a:b:c:d"})
	if s.properties[name] == deadLetterTopic {
		value += "/" // keep it invalid, because the checks recognize dead letters by their topic
	}
	s.properties[name] = value
}

// drawSetting generates random connector properties from a template in options.go. If the
// template starts with a Java class name, classProperty names the property that is set to that
// class.
func (d *generator) drawSetting(template, classProperty, prefix string) setting {
	s := setting{template: template, properties: map[string]string{}}
	for item := range strings.SplitSeq(d.expandTemplate(template), "; ") {
		name, value, isProperty := strings.Cut(item, "=")
		switch {
		case !isProperty:
			s.properties[classProperty] = item
		case value == "":
		case strings.HasPrefix(name, "/"):
			s.properties[name[1:]] = value
		case value == "''":
			s.properties[prefix+name] = ""
		default:
			s.properties[prefix+name] = value
		}
	}
	return s
}

// expandTemplate replaces each <a|b> in s with a random alternative, innermost first. It then
// replaces @field and @column with random names.
func (d *generator) expandTemplate(s string) string {
	for end := strings.IndexByte(s, '>'); end >= 0; end = strings.IndexByte(s, '>') {
		start := strings.LastIndexByte(s[:end], '<')
		s = s[:start] + pick(d, strings.Split(s[start+1:end], "|")) + s[end+1:]
	}
	for strings.Contains(s, "@field") {
		name := "@column"
		if d.unwrapped == d.chance(10) {
			name = pick(d, []string{"before", "after", "source", "op", "ts_ms", "transaction"})
		}
		if len(d.added) > 0 && d.chance(40) {
			name = pick(d, d.added)
		}
		s = strings.Replace(s, "@field", name, 1)
	}
	for strings.Contains(s, "@column") {
		name := pick(d, []string{"id", "name", "qty", "created"})
		if d.chance(50) {
			extra := pick(d, extraColumns())
			if name = extra.name; !hasColumn(d.named, name) {
				d.named = append(d.named, extra)
			}
		}
		s = strings.Replace(s, "@column", name, 1)
	}
	return s
}
