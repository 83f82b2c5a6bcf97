package combination

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
)

// setting is an expanded template. A failing configuration is reduced by removing settings.
type setting struct {
	template   string
	properties map[string]string
}

// configuration is a list of settings. A later one overrides an earlier one.
type configuration []setting

// properties returns the properties of the connector. The independent options are off unless
// a setting turns them on.
func (c configuration) properties() map[string]string {
	all := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "p",
		"database.hostname": "mysql.invalid", "database.user": "cdcd", "database.server.id": "1",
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

// chainMatches reports whether a property of a transform or predicate matches an expression.
func (c configuration) chainMatches(expression string) bool {
	re := compileOptional(expression)
	for name, value := range c.properties() {
		if re != nil && (strings.HasPrefix(name, "transforms.") || strings.HasPrefix(name, "predicates.")) && re.MatchString(name+"="+value) {
			return true
		}
	}
	return false
}

// withoutTemplate returns a copy of the configuration without the settings of a template.
func (c configuration) withoutTemplate(template string) configuration {
	return slices.DeleteFunc(slices.Clone(c), func(s setting) bool { return s.template == template })
}

// testCase holds the inputs that are generated from one seed.
type testCase struct {
	configuration configuration
	workload      *workload
	option        independentOption // the option that the test toggles
	optionOn      setting
	restartAt     int // index of the restart checkpoint, modulo their count
}

// generator generates the random parts of a test case.
type generator struct {
	*rand.Rand

	unwrapped bool     // the chain so far turns the envelope into a row
	added     []string // the fields that the chain has added so far
	named     []column // the extra columns that the configuration names; every table contains them
}

func newGenerator(seed uint64) *generator { return &generator{Rand: rand.New(rand.NewPCG(seed, 0))} }

func drawCase(seed uint64) testCase {
	d := newGenerator(seed)
	c, option := d.drawConfiguration(), pick(d, independentOptions())
	if d.chance(25) { // transaction metadata interacts with the most features
		option = independentOptions()[0]
	}
	return testCase{
		configuration: c, option: option, optionOn: d.drawSetting(option.template, "", ""), restartAt: d.IntN(1 << 20),
		workload: d.drawWorkload(strings.Contains(c.String(), "EventRouter")),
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

// addedField matches the names that the templates give to new fields.
var addedField = regexp.MustCompile(`\b(renamed|region|wrapped|added\w*)\b`)

// drawChain draws up to five transforms. Most have a predicate, without which many would stop at
// the first heartbeat or schema change.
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
	s.properties[pick(d, slices.Sorted(maps.Keys(s.properties)))] = pick(d, []string{"", "x", "-1", ",", ":", ".", "(", "$9", "a:b:c:d"})
}

// drawSetting expands a template. Its class becomes the property classProperty.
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

// expandTemplate resolves the alternatives of a template, innermost first, and then its placeholders.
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
