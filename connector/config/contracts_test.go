package config

import (
	"slices"
	"strings"
	"testing"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/schema"
)

func contractText(topic, table string) string {
	return "topic: " + topic + "\ntable: " + table + "\nkey: [id]\nfields:\n  - {name: id, type: int64}\n"
}

func TestContracts_Filter(t *testing.T) {
	lists := []string{"database.include.list", "shop", "table.include.list", `shop\.items,sales\.other`}
	before := parsed(t, lists...).Filter
	f := parsed(t, append(lists, property.Contracts, contractText("v1", "[sales.purchases, sales.orders]"))...).Filter
	orders, other, items := schema.ID{Database: "sales", Name: "orders"}, schema.ID{Database: "sales", Name: "other"}, schema.ID{Database: "shop", Name: "items"}
	archived, err := ParseLists(f.Origin().Lists)
	if err != nil {
		t.Fatal(err)
	}
	for id, want := range map[schema.ID][3]bool{orders: {true, true, false}, other: {}, items: {true, true, true}} {
		if got := [3]bool{f.Table(id), archived.Table(id), f.HasChangeTopic(id)}; got != want {
			t.Errorf("%s: captured, archived, change topic: %v, want %v", id, got, want)
		}
	}
	if !f.Database("sales") || !f.CapturedDatabases()("sales") || f.WithoutContracts().Database("sales") {
		t.Error("only the contract must select its database")
	}
	if f.listsText != before.listsText || f.Origin().SameFilter(before.Origin()) {
		t.Error("a contract must change the archive's filter, but not the stored lists")
	}
	if got := f.MissingContractTables([]schema.ID{orders}); got != nil {
		t.Errorf("one alternative name exists, but %v is missing", got)
	}
	if got := f.Missing([]schema.ID{items}); !slices.Contains(got, orders) {
		t.Errorf("missing tables: %v", got)
	}
	sorted := []schema.ID{orders, items}
	f.Sort(sorted)
	if sorted[0] != items {
		t.Errorf("snapshot order: %v", sorted)
	}
}

func TestContracts_Refused(t *testing.T) {
	t.Setenv("CONTRACT", contractText("v1", "a.b"))
	for text, want := range map[string]string{
		"${env:CONTRACT}\n":                      "cannot be a ${…} reference",
		contractText("demo", "a.b"):              "is also the topic",
		contractText("dead", "a.b"):              "is also the topic",
		contractText("__cdcd-state-x", "a.b"):    "reserved",
		contractText("v1", "a.signals"):          "signal table",
		contractText("v1", "a.b") + "wehre: x\n": "cdcd.contracts: line 6:1: ",
	} {
		_, _, err := Parse("shop", shop(property.Contracts, text, deadLetterProperty, "dead", "signal.data.collection", "a.signals"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}

func TestContracts_TextIsVerbatim(t *testing.T) {
	text := contractText("v1", "a.b") + "  - {name: s, type: string}\nwhere: s != '${a:b}'\ndoc: ${sealed:x} ${vault:a:b} https://wiki/x team@example.com\n"
	props := property.Map{property.Contracts: text}
	sealed, err := property.Key{}.Seal("shop", props)
	if err != nil || !property.Equal(property.Mask(sealed), props) || property.Asks(props) {
		t.Errorf("the text is treated as a secret: %v, %v", sealed, err)
	}
	c, warnings, err := Parse("shop", shop(property.Contracts, text))
	if err != nil || c.ContractText != text || len(warnings) != 1 {
		t.Errorf("text %q, warnings %v, error %v", c.ContractText, warnings, err)
	}
}

func TestContracts_ConverterEdits(t *testing.T) {
	const v = "value.converter"
	for _, c := range []struct {
		class, name, value string
		accepted           bool
	}{
		{"", v, "JsonConverter", true},
		{"", "key.converter", "StringConverter", false},
		{"", "header.converter", "SimpleHeaderConverter", true},
		{"", "header.converter", "JsonConverter", false},
		{"JsonConverter", v + ".schemas.enable", "false", false},
		{"JsonConverter", v + ".replace.null.with.default", "false", true},
		{confluentAvro, v, confluentProtobuf, false},
		{confluentAvro, v + ".connect.meta.data", "false", false},
		{confluentAvro, v + ".basic.auth.user.info", "${env:CDCD_NOT_SET}", true},
		{confluentProtobuf, v + ".auto.register.schemas", "false", true},
		{confluentProtobuf, v + ".optional.for.nullables", "true", false},
		{confluentJSON, v + ".schema.registry.url", "http://other.invalid", true},
		{confluentJSON, v + ".decimal.format", "NUMERIC", false},
		{apicurioAvro, v + ".apicurio.registry.headers.enabled", "false", false},
		{apicurioJSON, v + ".apicurio.auth.username", "u", true},
		{cloudEvents, v + ".serializer.type", "json", true},
		{cloudEvents, v + ".data.serializer.type", "avro", false},
	} {
		check := func(topic string) error {
			return Worker{}.CheckContractEdit(Published{Config: shop(v, c.class, property.Contracts, contractText("v1", "a.b")), Keys: event.DebeziumKeys},
				shop(v, c.class, c.name, c.value, property.Contracts, contractText(topic, "a.b")))
		}
		if err := check("v1"); (err == nil) != c.accepted {
			t.Errorf("%+v: %v", c, err)
		}
		if err := check("v2"); err != nil {
			t.Errorf("%+v with a new topic: %v", c, err)
		}
	}
}

func TestContracts_SharedTopic(t *testing.T) {
	const note = "  - {name: note, type: string, optional: true}\n"
	shard := contractText("v1", "shard2.b")
	p := Published{Others: map[string]property.Map{"first": shop(property.Contracts, contractText("v1", "shard1.b")+note)}}
	for _, c := range []struct {
		next     property.Map
		accepted bool
	}{
		{shop(property.Contracts, shard), true},
		{shop(property.Contracts, shard+note+strings.Replace(note, "note", "more", 1)), true},
		{shop(property.Contracts, shard+strings.Replace(note, "string", "int64", 1)), false},
		{shop(property.Contracts, shard, "value.converter", "StringConverter"), false},
		{shop(property.Contracts, contractText("v", "a.b"), "value.converter", "StringConverter"), true},
		{shop(property.Contracts, shard+"kind: stream", "producer.override.bootstrap.servers", "other.invalid:9092"), true},
	} {
		if err := (Worker{}).CheckContractEdit(p, c.next); (err == nil) != c.accepted {
			t.Errorf("%v: %v", c.next, err)
		}
	}
}

func TestContracts_DecimalStringsNeedLevel4(t *testing.T) {
	const text = "topic: o\ntable: d.t\nkey: [id]\nfields: [{name: id, type: int64}]\n"
	accepts := func(text string, level int) bool {
		return Worker{}.CheckLevel(map[string]string{"cdcd.contracts": text}, level) == nil
	}
	if !accepts(text, 3) || accepts(text+"decimals: string", 3) || !accepts(text+"decimals: string", 4) {
		t.Error("only a contract with decimals: string must be refused before level 4")
	}
}
