package configfile

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cdcd/connector/property"
)

const (
	sourcePrefix = "debezium.source."
	formatPrefix = "debezium.format."
	sinkTypeName = "debezium.sink.type"

	positionWarning = "Debezium Server's offsets and schema history are not imported, so a new connector starts according to snapshot.mode; " +
		"to resume instead, follow docs/guides/debezium-server.md"
)

// serverTranslation converts Debezium Server's properties to those of a connector.
// Source: DebeziumServer.start.
type serverTranslation struct {
	quarkusConfig

	sink    string
	props   property.Map
	sources map[string]string // connector property -> its name in the file
}

// identifiesServer reports whether an entry marks its file as Debezium Server's.
func identifiesServer(e entry) bool {
	_, name := cutProfiles(normalizeName(e.name))
	return name == sinkTypeName || name == sourcePrefix+"connector.class"
}

// addServer adds the connector that Debezium Server's application.properties defines.
func (f *file) addServer(entries []entry) {
	for i := range entries {
		entries[i].name = normalizeName(entries[i].name)
	}
	t := serverTranslation{props: property.Map{}, sources: map[string]string{}}
	t.checkOtherSources(f.path, t.loadEntries(entries))
	name := t.chooseName()
	if t.translateSink() {
		t.translateSource()
		t.translateFormats()
		t.translateTransforms()
		t.reportUnused()
	}
	if len(t.errs) > 0 {
		f.addError(name, errors.New(strings.Join(removeDuplicates(t.errs), "; ")))
		return
	}
	f.add(name, t.props)
	c := &f.found[len(f.found)-1]
	c.Repeated, c.Warnings = repeatedNames(entries), append(removeDuplicates(t.warnings), positionWarning)
	c.origins = map[string]string{}
	for target, source := range t.sources {
		public, origin := property.PublicName(target), t.locate(source)
		if _, ambiguous := c.origins[public]; ambiguous { // the names differ only in their salt
			origin = sourcePrefix + public
		}
		c.origins[public] = origin
	}
}

// chooseName returns the connector name. Neither the file name nor Debezium Server's choice, the
// sink type, would be unique in a cluster.
func (t *serverTranslation) chooseName() string {
	for _, option := range []string{"name", "topic.prefix", "database.server.name"} {
		before := len(t.errs)
		if name := t.readLiteral(sourcePrefix + option); name != "" || len(t.errs) > before {
			return name
		}
	}
	t.fail(sourcePrefix+"topic.prefix", property.Required)
	return ""
}

// copyProperty sets the connector property target from the file's property source.
func (t *serverTranslation) copyProperty(target, source string) {
	t.props[target], t.sources[target] = t.readValue(source), source
}

func (t *serverTranslation) translateSource() {
	for _, option := range t.listOptions(sourcePrefix) {
		name := sourcePrefix + option
		switch {
		case option == "name", hasAnyPrefix(option, "offset.storage", "offset.flush.", "offset.commit.", "record.processing.",
			"task.management.", "internal.task.management.", "errors.retry.delay.", "bootstrap.servers"):
			t.used[name] = true // the engine's threads and offset store do not change records
		case hasAnyPrefix(option, "converter.", "key.converter", "value.converter", "header.converter"):
			// translateFormats reads the options, but not the class.
		case hasAnyPrefix(option, "topic.creation.", "producer."):
			// Only a Kafka Connect worker applies these, so reportUnused warns.
		case option == "connector.class": // the REST API accepts no reference here
			t.props[option], t.sources[option] = t.readLiteral(name), name
		case strings.HasPrefix(option, "cdcd.sink."):
			t.fail(name, "use debezium.sink.* in this file")
		default:
			t.copyProperty(option, name)
		}
	}
}

var partitionPlacement = regexp.MustCompile(`(?i)(^|,)[^:,]*:\s*partition\b`)

func (t *serverTranslation) translateTransforms() {
	for _, list := range []string{"transforms", "predicates"} {
		if t.readLiteral("debezium."+list) == "" {
			continue
		}
		t.copyProperty(list, "debezium."+list)
		for _, option := range t.listOptions("debezium." + list + ".") {
			t.copyProperty(list+"."+option, "debezium."+list+"."+option)
		}
	}
	const noPartition = "Debezium Server ignores the partition that a transform selects; remove the %s to keep each key in its partition"
	for _, alias := range removeDuplicates(splitList(t.readTranslated("transforms"))) {
		class, placement := "transforms."+alias+".type", "transforms."+alias+".table.fields.additional.placement"
		switch value := t.readTranslated(class); {
		case strings.HasSuffix(value, "PartitionRouting"):
			t.fail(t.sources[class], noPartition, "transform")
		case partitionPlacement.MatchString(t.readTranslated(placement)):
			t.fail(t.sources[placement], noPartition, "partition item")
		case strings.HasSuffix(value, "EventRouter") && t.sink == "kafka":
			t.warn(t.sources[class], "cdcd uses the event's time as the Kafka record timestamp; Debezium Server uses the time of sending")
		}
	}
}

// readTranslated is like readLiteral for the name of a connector property.
func (t *serverTranslation) readTranslated(target string) string {
	if source, ok := t.sources[target]; ok {
		return t.readLiteral(source)
	}
	return ""
}

var filterName = regexp.MustCompile(`(?i)column\.(mask|truncate)|(database|table|column)\.(in|ex)clude\.list`)

// reportUnused reports the properties that the translation did not read.
func (t *serverTranslation) reportUnused() {
	for name, e := range t.entries {
		switch {
		case t.used[name], hasAnyPrefix(name, "quarkus.log.", "quarkus.banner.", "debezium.termination.wait"):
		case filterName.MatchString(name):
			t.fail(name, "needs the prefix %s; ignoring it would publish the data that it should hide", sourcePrefix+"*")
		case hasAnyPrefix(name, "quarkus.", "smallrye.", "mp.", "debezium.api.", "debezium.engine."):
			t.warn(name, "has no effect: cdcd.yaml configures the process")
		case !strings.HasPrefix(name, "debezium.") && strings.Trim(e.value, "=") == "":
			// The name may be part of a wrapped token or key.
			t.warnings = append(t.warnings, fmt.Sprintf(`line %d has no effect; to continue a value, end the previous line with \`, e.line))
		default:
			t.warn(name, "has no effect, as in Debezium Server")
		}
	}
}

// messageSubject matches the property name in a local error or in an error from the REST API.
var messageSubject = regexp.MustCompile(`(?m)^(The '|Invalid value for configuration )?([^\s:']+)(: |' value )`)

// LocateProperties replaces the property name in each line of a validation message with
// its name and line in a Debezium Server file. For other files, it returns the message unchanged.
func (c *Connector) LocateProperties(message string) string {
	if c.origins == nil {
		return message
	}
	return messageSubject.ReplaceAllStringFunc(message, func(subject string) string {
		m := messageSubject.FindStringSubmatch(subject)
		return m[1] + cmp.Or(c.origins[m[2]], serverName(m[2])) + m[3]
	})
}

// serverName returns the name that would set a connector property in a Debezium Server file.
func serverName(name string) string {
	for target, source := range map[string]string{
		"key.converter.": formatPrefix + "key.", "value.converter.": formatPrefix + "value.", "header.converter.": formatPrefix + "header.",
		"transforms.": "debezium.transforms.", "predicates.": "debezium.predicates.",
		overridePrefix: producerPrefix, "cdcd.sink.": "debezium.sink.",
	} {
		if option, ok := strings.CutPrefix(name, target); ok {
			return source + option
		}
	}
	if property.Known(name) {
		return sourcePrefix + name
	}
	return name
}
