package daemon

import (
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/property"
)

// TestDaemonConfig_Documented: docs/reference/configuration.md has a row for each key of cdcd.yaml, and
// none that cdcd does not read.
func TestDaemonConfig_Documented(t *testing.T) {
	keys := keysOf(reflect.TypeFor[Config](), "")
	for _, name := range append(property.KafkaSecurity(), "bootstrap.servers", "client.id", "acks") {
		keys = append(keys, "kafka."+name)
	}
	keys = append(keys, "worker.key.converter", "worker.value.converter", "worker.header.converter")
	rows := documentedKeys(t)
	for _, key := range keys {
		if !slices.Contains(rows, key) {
			t.Errorf("%s has no row in docs/reference/configuration.md", key)
		}
	}
	for _, row := range rows {
		if !slices.Contains(keys, row) {
			t.Errorf("docs/reference/configuration.md has %s, which cdcd.yaml has not", row)
		}
	}
}

// keysOf are the keys of a type, without those of sections that hold names of Kafka's.
func keysOf(of reflect.Type, path string) (keys []string) {
	switch {
	case of == reflect.TypeFor[kafkaProperties]():
		return nil
	case of.Kind() == reflect.Map && of.Elem().Kind() == reflect.Struct:
		return keysOf(of.Elem(), path+".<name>")
	case of.Kind() != reflect.Struct:
		return []string{path}
	}
	for field := range of.Fields() {
		name := field.Tag.Get("yaml")
		keys = append(keys, keysOf(field.Type, strings.TrimPrefix(path+"."+name, "."))...)
	}
	return keys
}

// documentedKeys are the first cells of the tables of keys.
func documentedKeys(t *testing.T) (keys []string) {
	t.Helper()
	text, err := os.ReadFile("../docs/reference/configuration.md")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		if row, ok := strings.CutPrefix(line, "| `"); ok {
			key, _, _ := strings.Cut(row, "`")
			keys = append(keys, key)
		}
	}
	return keys
}
