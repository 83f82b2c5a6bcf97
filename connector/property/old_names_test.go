package property

import (
	"slices"
	"strconv"
	"strings"
	"testing"
)

// old is a configuration of Debezium 1.x.
func old(more ...string) map[string]string {
	m := minimal(append([]string{"database.server.name", "p"}, more...)...)
	delete(m, "topic.prefix")
	return m
}

// TestParse_TakesNamesOfDebezium1: where no later release of Debezium starts, the old names
// have the effect that they had.
func TestParse_TakesNamesOfDebezium1(t *testing.T) {
	v, warnings, err := Parse(old("table.whitelist", "a.b", "column.blacklist", "a.b.c", "database.history", "x", "sanitize.field.names", "true"))
	if err != nil {
		t.Fatal(err)
	}
	if v.Text("topic.prefix") != "p" || v.Text("table.include.list") != "a.b" || v.Text("column.exclude.list") != "a.b.c" || v.Choice("field.name.adjustment.mode") != "avro" {
		t.Errorf("read as %v", v.set)
	}
	var said []string
	for _, w := range warnings {
		said = append(said, w.Name)
	}
	if !slices.Equal(said, []string{"column.blacklist", "database.history", "database.server.name", "sanitize.field.names", "schema.name.adjustment.mode", "table.whitelist"}) {
		t.Errorf("warnings %v", warnings)
	}
	for want, more := range map[string][]string{
		`database.server.name: "a b": only letters, digits, '_', '.' and '-' are allowed`:         {"database.server.name", "a b"},
		`sanitize.field.names: "perhaps": want one of none, avro, avro_unicode`:                   {"sanitize.field.names", "perhaps"},
		`table.include.list: must not be set together with table.exclude.list`:                    {"table.include.list", "a", "table.exclude.list", "b"},
		`database.whitelist: regular expression "(": missing closing )`:                           {"database.whitelist", "("},
		`database.server.id: "x": not a 64-bit integer`:                                           {"database.server.id", "x"},
		`database.server.name: ${env:CDCD_NOT_SET}: environment variable CDCD_NOT_SET is not set`: {"database.server.name", "${env:CDCD_NOT_SET}"},
	} {
		if _, _, err := Parse(old(more...)); err == nil || err.Error() != want {
			t.Errorf("%q:\n got %v\nwant %s", more, err, want)
		}
	}
}

func TestTopicPrefix(t *testing.T) {
	for want, props := range map[string]map[string]string{"p": old(), "q": minimal("topic.prefix", "q", "database.server.name", "p"), "": {}} {
		if got := TopicPrefix(props); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// TestParse_DrawsServerID: Debezium 1.x drew one, later ones want it.
func TestParse_DrawsServerID(t *testing.T) {
	props := old()
	delete(props, "database.server.id")
	first, warnings, err := Parse(props)
	second, _, _ := Parse(props)
	if err != nil || len(warnings) != 3 || first.Int("database.server.id") < 1<<31 || first.Int("database.server.id") >= 1<<32 || first.Int("database.server.id") == second.Int("database.server.id") {
		t.Errorf("drew %d and %d, %v, %v", first.Int("database.server.id"), second.Int("database.server.id"), warnings, err)
	}
	props = minimal()
	delete(props, "database.server.id")
	if _, _, err := Parse(props); err == nil || err.Error() != "database.server.id: is required" {
		t.Error(err)
	}
}

// TestParse_OldNamesBesideAPrefix: Debezium has run such connectors without what the names
// ask for, and to follow them now would take records from their readers.
func TestParse_OldNamesBesideAPrefix(t *testing.T) {
	f := func(want string, more ...string) {
		t.Helper()
		v, warnings, err := Parse(minimal(more...))
		if err != nil || len(warnings) != 1 || !strings.Contains(warnings[0].String(), want) {
			t.Errorf("%q:\n got %v, %v\nwant %s", more, warnings, err, want)
		}
		if v.Set("column.exclude.list") || v.Text("field.name.adjustment.mode") != "none" {
			t.Errorf("%q has an effect", more)
		}
	}
	f("table.whitelist: HAS NO EFFECT, as in Debezium since 2.0: the connector publishes all tables on the server. If this is unintended, rename it to table.include.list", "table.whitelist", "a.b")
	f("publishes all tables allowed by database.include.list", "table.whitelist", "a.b", "database.include.list", "a")
	f("publishes all tables not excluded by database.exclude.list, except those in table.exclude.list", "table.whitelist", "a.b", "database.exclude.list", "a", "table.exclude.list", "b.c")
	f("publishes the tables in table.include.list", "database.whitelist", "a", "table.include.list", "a.b")
	f("the connector publishes all columns of the captured tables", "column.blacklist", "a.b.c")
	f("field names are published unchanged", "sanitize.field.names", "true")
	f("database.server.name: is the old name of topic.prefix and has no effect", "database.server.name", "q")
}

// TestParse_WhatHasNoEffectRefusesNothing: as in Kafka Connect.
func TestParse_WhatHasNoEffectRefusesNothing(t *testing.T) {
	f := func(warnings int, more ...string) {
		t.Helper()
		if _, got, err := Parse(minimal(more...)); err != nil || len(got) != warnings {
			t.Errorf("%q: %v, %v", more, got, err)
		}
	}
	f(0, "schema.history.internal.producer.sasl.jaas.config", "${file:/not/there:password}")
	f(1, "driver.trustStorePassword", "${env:CDCD_NOT_SET}")
	f(1, "topic.creation.$alias.partitions", "3")
	f(0, "database.server.id", strconv.Itoa(1<<32+7))
	f(1, "database.include", "shop")
	f(1, "topic.creation.groups", "a", "topic.creation.a.partitions", "3", "topic.creation.ab.partitions", "3")
	_, warnings, _ := Parse(minimal("database.include", "shop"))
	if len(warnings) != 1 || !strings.HasSuffix(warnings[0].Text, "did you mean database.include.list? Without that filter, more data is published") {
		t.Error(warnings)
	}
}

// TestParse_OneCauseOneError: what a reference does not give is not missing besides.
func TestParse_OneCauseOneError(t *testing.T) {
	v, _, err := Parse(minimal("database.user", "${env:CDCD_NOT_SET}"))
	if err == nil || err.Error() != "database.user: ${env:CDCD_NOT_SET}: environment variable CDCD_NOT_SET is not set" {
		t.Error(err)
	}
	if !v.Wrong("database.user") || v.Wrong("database.hostname") {
		t.Error("what is wrong is not known")
	}
}
