package config

import (
	"maps"
	"strings"
	"testing"

	"cdcd/sink/format"
	printed "cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
)

const jsonClass = "org.apache.kafka.connect.json.JsonConverter"

// TestWorker_ConvertersOfConnectorsThatNameNone: a converter comes with all of its options,
// from the connector or from the worker, never from both.
func TestWorker_ConvertersOfConnectorsThatNameNone(t *testing.T) {
	worker := Worker{Properties: map[string]string{
		"key.converter":                    "org.apache.kafka.connect.storage.StringConverter",
		"value.converter":                  jsonClass,
		"value.converter.schemas.enable":   "false",
		"value.converter.decimal.format":   "NUMERIC",
		"header.converter":                 jsonClass,
		"header.converter.schemas.enable":  "false",
		"offset.flush.interval.ms":         "10000",
		"internal.value.converter.schemas": "false",
	}}
	f := func(want printed.Converter, warns string, changes ...string) {
		t.Helper()
		c, warnings, err := worker.ParseConfig("shop", shop(changes...))
		if err != nil || c.Format.ValuePrinter != want {
			t.Errorf("%q: %+v, %v", changes, c.Format.ValuePrinter, err)
		}
		if c.Format.KeyPrinter != (plain.String{}) || c.Format.HeaderPrinter != (printed.Converter{}) {
			t.Errorf("%q: keys %+v, headers %+v", changes, c.Format.KeyPrinter, c.Format.HeaderPrinter)
		}
		if (len(warnings) > 0) != (warns != "") || (warns != "" && !strings.Contains(warnings[0].String(), warns)) {
			t.Errorf("%q: warnings %v", changes, warnings)
		}
	}
	bare := printed.Converter{DecimalNumeric: true}
	f(bare, "")
	f(bare, "", "value.converter", " ")
	f(bare, "value.converter.schemas.enable: has no effect without value.converter", "value.converter.schemas.enable", "true")
	f(printed.Converter{Schemas: true}, "", "value.converter", jsonClass)
}

func TestWorker_OptionsAlone(t *testing.T) {
	c, warnings, err := Worker{Properties: map[string]string{"value.converter.schemas.enable": "false"}}.ParseConfig("shop", shop())
	if err != nil || len(warnings) > 0 || c.Format.ValuePrinter != (printed.Converter{}) || c.Format.KeyPrinter != (printed.Converter{Schemas: true}) {
		t.Errorf("%+v, %v, %v", c.Format, warnings, err)
	}
}

// TestWorker_AvroLeavesNamesOfFields: Debezium makes names valid for Avro where the
// connector itself names the converter, since it does not see the worker's.
func TestWorker_AvroLeavesNamesOfFields(t *testing.T) {
	avro := map[string]string{
		"key.converter": confluentAvro, "key.converter.schema.registry.url": "http://registry.example",
		"value.converter": confluentAvro, "value.converter.schema.registry.url": "http://registry.example",
	}
	f := func(w Worker, props map[string]string, want format.NameMode) {
		t.Helper()
		if c, _, err := w.ParseConfig("shop", props); err != nil || c.Format.FieldNames != want {
			t.Errorf("names %v, %v", c.Format.FieldNames, err)
		}
	}
	f(Worker{Properties: avro}, shop(), format.NamesAsTheyAre)
	own := shop()
	maps.Copy(own, avro)
	f(Worker{}, own, format.NamesAvro)
}

func TestWorker_Check(t *testing.T) {
	f := func(w Worker, warning, problem string) {
		t.Helper()
		warnings, err := w.Check()
		if (len(warnings) > 0) != (warning != "") || (warning != "" && !strings.Contains(warnings[0].String(), warning)) {
			t.Errorf("%v: warnings %v, want %s", w, warnings, warning)
		}
		if (err != nil) != (problem != "") || (err != nil && !strings.Contains(err.Error(), problem)) {
			t.Errorf("%v: error %v, want %s", w, err, problem)
		}
	}
	f(Worker{}, "", "")
	f(Worker{Properties: map[string]string{"value.converter": jsonClass}}, "", "")
	f(Worker{Properties: map[string]string{"config.providers.ssm.param.regoin": "r"}}, "config.providers.ssm.param.regoin: unknown setting", "")
	f(Worker{Properties: map[string]string{"group.id": "g"}}, "group.id: has no effect: the worker section supports only converters", "")
	f(Worker{Properties: map[string]string{"value.converter": "com.example.Own"}}, "", `value.converter: "com.example.Own"`)
	f(Worker{Properties: map[string]string{"value.converter": confluentAvro}}, "", "value.converter.schema.registry.url")
	f(Worker{Properties: map[string]string{"key.converter.schemas": "no"}}, "key.converter.schemas: has no effect", "")
}
