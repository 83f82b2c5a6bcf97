package property

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var fixture = flag.String("fixture", "", "write the property table of a new release to this file")

// TestTable_Fixture renders one row per property, the format in which the compatibility tests
// read testdata/released/*/docs/properties.md. Use -fixture to record a new release.
func TestTable_Fixture(t *testing.T) {
	var b strings.Builder
	b.WriteString("| property | type | default | cdcd |\n|---|---|---|---|\n")
	labels := map[Support]string{Supported: "yes", Ignored: "no effect", Warned: "warning", Refused: "refused", Renamed: "today"}
	for _, s := range Table() {
		for _, d := range s.Rows {
			status := "**" + labels[d.Support] + "**"
			if d.Required {
				status += ": required"
			}
			if len(d.Works) > 0 {
				status += ": works with " + codeList(d.Works)
			}
			fmt.Fprintf(&b, "| `%s` | %s | %s | %s |\n", d.Name, cmp.Or(codeList(d.Choices), string(d.Type)), code(d.Default), status)
		}
	}
	path := cmp.Or(*fixture, filepath.Join(t.TempDir(), "properties.md"))
	if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
		t.Fatal(err)
	}
	rows := releasedRows(t, path)
	for name, d := range rowsByName() {
		if d.Support == Supported || len(d.Works) > 0 {
			checkRowLevel(t, d, d.newestLevel(), rows[name])
		}
	}
}

// releasedRows returns the rows of a release's property table, by property.
func releasedRows(t *testing.T, path string) map[string]string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]string{}
	for _, m := range regexp.MustCompile("(?m)^\\| `([^`]+)` (\\|.*)$").FindAllStringSubmatch(string(text), -1) {
		rows[m[1]] = m[2]
	}
	return rows
}

// TestTable_Levels compares the table with the documentation of each release. A property or
// value that a release lacks must be marked with since or adds.
func TestTable_Levels(t *testing.T) {
	// These options have no effect without a converter, transform or predicate of level 2.
	dependent := regexp.MustCompile(`^((key|value|header)\.converter|transforms|predicates)\.`)
	paths, _ := filepath.Glob("../../testdata/released/0.*/docs/properties.md")
	if len(paths) < 2 {
		t.Fatalf("the documentation of releases 0.1 and 0.2 is missing: %v", paths)
	}
	for _, path := range paths {
		var level int
		if _, err := fmt.Sscanf(path, "../../testdata/released/0.%d", &level); err != nil {
			t.Fatal(err)
		}
		released := releasedRows(t, path)
		for _, s := range Table() {
			for _, d := range s.Rows {
				if (d.Support != Supported && len(d.Works) == 0) || (level == 1 && dependent.MatchString(d.Name)) {
					continue
				}
				checkRowLevel(t, d, level, released[d.Name])
			}
		}
	}
}

func checkRowLevel(t *testing.T, d Definition, level int, row string) {
	t.Helper()
	_, working, limited := strings.Cut(row, "works with")
	if supported := limited || strings.Contains(row, "**yes**"); supported != (d.level <= level) {
		t.Errorf("%s has level %d, but supported by release 0.%d is %t: correct since(level) in its row", d.Name, d.level, level, supported)
	}
	if d.level > level {
		return
	}
	if !limited {
		working = row
	}
	values := d.Works
	if len(values) == 0 {
		values = d.Choices
	}
	for _, v := range values {
		if need := d.valueLevels[strings.ToLower(v)]; v != "" && strings.Contains(working, code(v)) != (need <= level) {
			t.Errorf("%s=%s has level %d, which contradicts release 0.%d: correct adds(level, value) in its row", d.Name, v, need, level)
		}
	}
}

func TestCheckLevel(t *testing.T) {
	t.Setenv("CDCD_TEST_MODE", "structured")
	const avro = "io.confluent.connect.avro.AvroConverter"
	for _, tc := range []struct {
		need  int
		props Map
	}{
		{1, Map{"debezium.version": "3.6", "cdcd.snapshot.keys.as.streamed": " FALSE", "transforms": " ", "unknown": "x"}},
		{1, Map{"time.precision.mode": "connect", "notification.enabled.channels": "log,sink", "database.password": "${env:X}"}},
		{1, Map{"value.converter": "JsonConverter", "value.converter.schema.registry.url": "http://unused", "transforms.a.type": "unused"}},
		{1, Map{"key.converter.decimal.format": "NUMERIC", "table.whitelist": "a", "table.include.list": "a"}},
		{1, Map{"topic.creation.unlisted.partitions": "3"}},
		{3, Map{"topic.creation.groups": "a"}},
		{2, Map{"debezium.version": "3.7"}},
		{2, Map{"transforms": "a"}},
		{2, Map{"value.converter": avro}},
		{2, Map{"time.precision.mode": "Structured"}},
		{2, Map{"time.precision.mode": "${env:CDCD_TEST_MODE}"}},
		{2, Map{"notification.enabled.channels": "log, http"}},
		{2, Map{"signal.consumer.sasl.mechanism": "OAUTHBEARER"}},
		{2, Map{"database.password": "${exec:/not/allowed}"}},
		{2, Map{"table.whitelist": "a"}},
		{2, Map{"value.converter": "JsonConverter", "value.converter.decimal.format": "NUMERIC"}},
		{2, Map{"key.converter": "JsonConverter", "key.converter.replace.null.with.default": "false"}},
		{3, Map{"cdcd.snapshot.keys.as.streamed": "true"}},
		{1, Map{"database.hostname": "::1"}},
		{1, Map{"database.hostname": "${env:CDCD_TEST_UNSET}"}},
		{3, Map{"database.hostname": "a,b"}},
		{3, Map{"database.hostname": "a:1"}},
		{3, Map{"cdcd.snapshot.keys.as.streamed": "${env:CDCD_TEST_UNSET}"}},
	} {
		for level := 1; level <= 3; level++ {
			err := References{}.CheckLevel(tc.props, func(string) bool { return false }, level)
			if (err != nil) != (level < tc.need) || (err != nil && !strings.Contains(err.Error(), fmt.Sprintf("release 0.%d", tc.need))) {
				t.Errorf("%v needs level %d; at level %d: %v", tc.props, tc.need, level, err)
			}
		}
	}
}

// TestProviders_Levels fails when a provider is added without a level.
func TestProviders_Levels(t *testing.T) {
	for name := range providers {
		if first := slices.Contains([]string{"env", "file", "directory", "dir", sealedProvider}, name); first != (providerLevel(name) == 0) {
			t.Errorf("provider %s has level %d", name, providerLevel(name))
		}
	}
}

func TestCheckLevel_AWSOptions(t *testing.T) {
	for option, need := range map[string]int{"awsProfileName": 2, "awsRoleArn": 3, "awsMaxRetries": 3} {
		props := Map{"producer.override.sasl.jaas.config": "x required " + option + `="1";`}
		for _, level := range []int{2, 3} {
			if err := (References{}).CheckLevel(props, func(string) bool { return false }, level); (err != nil) != (level < need) {
				t.Errorf("%s at level %d: %v", option, level, err)
			}
		}
	}
}
