package transform

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// recorded is what make parity compares of a class with Kafka Connect and Debezium.
type recorded struct {
	cases  int
	turned map[string]bool // options that stand at something else than their default
	known  map[string]string
	what   []string // happens in its cases
}

// happens is what each class must have met, by how a case has it happen.
var happens = map[string]string{
	"a copied row": "INSERT", "a created row": "run: INSERT", "an updated row": "run: UPDATE", "a deleted row": "run: DELETE",
	"a changed key": "run: UPDATE KEY", "an emptied table": "run: TRUNCATE", "DDL": "run: ALTER", "a heartbeat": "heartbeat.interval.ms",
}

// changedKey is an update of the first column, which is the key.
var changedKey = regexp.MustCompile(`UPDATE \w+ SET (id|ev) =`)

// without are options that no case can turn.
var without = map[string]string{
	"InsertField offset.field":                   "it is for sinks, and refused",
	"ReplaceField blacklist":                     "Kafka Connect 4 has exclude in its place",
	"ReplaceField whitelist":                     "Kafka Connect 4 has include in its place",
	"ExtractNewRecordState drop.tombstones":      "Debezium 3.2 took it out",
	"ExtractNewRecordState delete.handling.mode": "Debezium 3.2 took it out",
}

// TestClasses_HaveCases: each class has cases of make parity, in which everything happens that a
// connector writes records of, and each of its options is turned once.
func TestClasses_HaveCases(t *testing.T) {
	classes := map[string]*recorded{}
	for name := range keyValueClasses() {
		classes[name] = &recorded{turned: map[string]bool{}, known: map[string]string{}}
	}
	for name := range recordClasses() {
		classes[name] = &recorded{turned: map[string]bool{}, known: map[string]string{}}
	}
	cases, err := filepath.Glob("../../testdata/parity/*/connector.json")
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range cases {
		readCase(t, file, classes)
	}
	for _, name := range slices.Sorted(maps.Keys(classes)) {
		c := classes[name]
		if c.cases == 0 && name != "UnwrapFromEnvelope" { // which Debezium calls ExtractNewRecordState today
			t.Errorf("%s has no case", name)
		}
		if c.cases == 0 {
			continue
		}
		for _, option := range slices.Sorted(maps.Keys(c.known)) {
			if _, ok := without[name+" "+option]; !ok && !c.turned[option] {
				t.Errorf("%s: no case turns the option %s", name, option)
			}
		}
		for what := range happens {
			if !slices.Contains(c.what, what) {
				t.Errorf("%s: no case has %s", name, what)
			}
		}
	}
}

// readCase notes which classes a case has, with which options.
func readCase(t *testing.T, file string, classes map[string]*recorded) {
	t.Helper()
	text := map[string]string{}
	for _, name := range []string{"connector.json", "setup.sql", "run.sql"} {
		content, err := os.ReadFile(filepath.Join(filepath.Dir(file), name))
		if err != nil {
			t.Fatal(err)
		}
		text[name] = changedKey.ReplaceAllString(string(content), "UPDATE KEY")
	}
	var props map[string]string
	if err := json.Unmarshal([]byte(text["connector.json"]), &props); err != nil {
		t.Fatal(err)
	}
	for name := range strings.SplitSeq(props["transforms"], ",") {
		prefix := "transforms." + strings.TrimSpace(name) + "."
		class := props[prefix+"type"]
		if class == "" {
			continue
		}
		set := map[string]string{}
		for property, value := range props {
			if option, ok := strings.CutPrefix(property, prefix); ok {
				set[option] = value
			}
		}
		o := NewOptions(set)
		if _, err := New(class, o); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		c := classes[nameOf(class)]
		c.cases++
		for option, def := range o.known {
			if option == "type" || option == "predicate" || option == "negate" { // they are the chain's
				continue
			}
			c.known[option] = def
			if value, ok := set[option]; ok && value != def {
				c.turned[option] = true
			}
		}
		for what, how := range happens {
			sql := text["setup.sql"]
			word, run := strings.CutPrefix(how, "run: ")
			if run {
				sql = text["run.sql"]
			}
			if strings.Contains(sql, word) || props[how] != "" {
				c.what = append(c.what, what)
			}
		}
	}
}

// TestOptions_AreThoseOfKafkaAndDebezium: cdcd knows each option that the real classes have,
// with its default.
func TestOptions_AreThoseOfKafkaAndDebezium(t *testing.T) {
	text, err := os.ReadFile("testdata/options/options.tsv")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(cells) != 3 {
			continue
		}
		class, option, def := cells[0], cells[1], cells[2]
		if slices.Contains([]string{"null", "[]", "(required)"}, def) {
			def = ""
		}
		o := NewOptions(map[string]string{option: "x"})
		if strings.Contains(class, ".predicates.") {
			if _, err := NewPredicate(class, o); err != nil {
				t.Error(err)
			}
		} else if _, err := New(class, o); err != nil {
			t.Error(err)
		}
		switch known, ok := o.known[option]; {
		case !ok:
			t.Errorf("%s: %s is not known", class, option)
		case known != def && (known != "0" || def != ""): // 0 stands for a number that is not set
			t.Errorf("%s: the default of %s is %q, want %q", class, option, known, def)
		}
	}
}

func nameOf(class string) string {
	if class == "org.apache.kafka.connect.transforms.Filter" {
		return kafkaFilter
	}
	name, _, _ := strings.Cut(class[strings.LastIndexByte(class, '.')+1:], "$")
	return name
}
