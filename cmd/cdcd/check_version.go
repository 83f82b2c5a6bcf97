package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"strings"

	"cdcd/connector/config"
	"cdcd/sink/format"
	"cdcd/textfile"
)

// readDebeziumVersions returns the plugin version of each connector in a saved response to
// GET /connectors?expand=info&expand=status. The map is empty for any other file.
func readDebeziumVersions(path string) map[string]string {
	versions := map[string]string{}
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return versions // a pipe cannot be read twice
	}
	var listing map[string]struct {
		Status struct{ Connector struct{ Version string } }
	}
	text, err := textfile.Read(path)
	if err != nil || json.Unmarshal(text, &listing) != nil {
		return versions
	}
	for name, connector := range listing {
		versions[name] = connector.Status.Connector.Version
	}
	return versions
}

// versionWarning returns a warning if debezium.version selects other records than the running
// Debezium version writes, and "" otherwise.
func versionWarning(worker config.Worker, props map[string]string, running string) string {
	const name = "debezium.version"
	var major, minor int
	if _, err := fmt.Sscanf(running, "%d.%d", &major, &minor); err != nil {
		return ""
	}
	want, other := format.Debezium36, format.Debezium37
	if major > 3 || major == 3 && minor >= 7 {
		want, other = other, want
	}
	// A reference or an invalid value is neither release.
	if cmp.Or(strings.TrimSpace(props[name]), worker.Properties[name], string(format.Debezium36)) != string(other) {
		return ""
	}
	return fmt.Sprintf("%s: is %s, but the connector runs on Debezium %d.%d; set %s=%s to keep its column types", name, other, major, minor, name, want)
}
