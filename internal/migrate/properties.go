package migrate

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/configfile"
	"cdcd/connector/property"
)

const (
	// sourceStateProperty marks a loading configuration. Its value is the state to which a failed
	// move restores the source.
	sourceStateProperty = "migrate.source.state"
	hostname            = "database.hostname"
	port                = "database.port"
	snapshotMode        = "snapshot.mode"
	debeziumVersion     = "debezium.version"

	keyConverter    = "key.converter"
	valueConverter  = "value.converter"
	headerConverter = "header.converter"
	jsonConverter   = "org.apache.kafka.connect.json.JsonConverter"
	simpleConverter = "org.apache.kafka.connect.storage.SimpleHeaderConverter"

	mask = "********"
)

// ReadWorker reads the properties file of a Kafka Connect worker.
func ReadWorker(path string) (property.Map, error) {
	props, err := configfile.ReadProperties(path)
	if err != nil {
		return nil, err
	}
	for _, name := range []string{keyConverter, valueConverter} {
		if props[name] == "" {
			return nil, fmt.Errorf("%s does not set %s; pass the worker's properties file, such as connect-distributed.properties", path, name)
		}
		if strings.ContainsAny(props[name], `"'`) {
			return nil, fmt.Errorf("%s: %s is quoted; remove the quotation marks, which are part of the value in a properties file", path, name)
		}
	}
	return props, nil
}

func checkClass(props property.Map) error {
	if name := connectorType(props["connector.class"]); name != "MySql" && name != "MariaDb" {
		return fmt.Errorf("connector.class %s is not Debezium's MySQL or MariaDB connector, so it cannot move", props["connector.class"])
	}
	return nil
}

// connectorType returns the shortest alias of a connector class.
func connectorType(class string) string { return strings.TrimSuffix(simpleName(class), "Connector") }

func simpleName(class string) string {
	return strings.TrimSpace(class[strings.LastIndexByte(class, '.')+1:])
}

// namesWithPrefix returns the sorted names that begin with one of the prefixes.
func namesWithPrefix(props property.Map, prefixes ...string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(props)), func(name string) bool {
		return !slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
	})
}

var referenceStart = regexp.MustCompile(`\$\{[\w-]+:`)

// namesWithReferences returns the sorted names of the properties that contain ${provider:…}.
func namesWithReferences(props property.Map) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(props)), func(name string) bool {
		return !referenceStart.MatchString(name + "=" + props[name])
	})
}

// findMasked returns the public name of a property that a REST API has masked, or "".
func findMasked(props property.Map) string {
	for _, name := range slices.Sorted(maps.Keys(props)) {
		value := props[name]
		if (len(value) >= len(mask) && strings.Trim(value, "*") == "" && !strings.HasSuffix(name, ".replacement")) || value == "[hidden]" || strings.Contains(name, mask) {
			return property.PublicName(name)
		}
	}
	return ""
}

func deletePrefixes(props property.Map, prefixes ...string) {
	for _, name := range namesWithPrefix(props, prefixes...) {
		delete(props, name)
	}
}

func setDefault(props property.Map, name, value string) {
	if strings.TrimSpace(props[name]) == "" {
		props[name] = value
	}
}

// inheritConverters copies the converters that props does not name from a worker. As in Kafka
// Connect, the worker's options replace the connector's.
func inheritConverters(props, worker property.Map) {
	for name, class := range map[string]string{keyConverter: jsonConverter, valueConverter: jsonConverter, headerConverter: simpleConverter} {
		if inherited := namesWithPrefix(worker, name); strings.TrimSpace(props[name]) == "" && len(inherited) > 0 {
			deletePrefixes(props, name)
			for _, option := range inherited {
				props[option] = strings.TrimSpace(worker[option])
			}
		}
		setDefault(props, name, class)
	}
}

// release is a major, minor and patch version. It is zero if the version is unknown.
type release [3]int

func parseRelease(version string) (r release) {
	if n, _ := fmt.Sscanf(version, "%d.%d.%d", &r[0], &r[1], &r[2]); n < 2 {
		return release{}
	}
	if strings.HasSuffix(version, "-ccs") || strings.HasSuffix(version, "-ce") {
		r[0] -= 4 // Confluent Platform 7.5 contains Kafka 3.5
	}
	return r
}

// String omits a patch version of 0.
func (r release) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%d.%d.%d", r[0], r[1], r[2]), ".0")
}

func (r release) before(other release) bool { return slices.Compare(r[:], other[:]) < 0 }

func (r release) atLeast(major, minor int) bool { return !r.before(release{major, minor}) }

// recordFormat returns the value of debezium.version for a Debezium release.
func (r release) recordFormat() string {
	if r.atLeast(3, 7) {
		return "3.7"
	}
	return "3.6"
}
