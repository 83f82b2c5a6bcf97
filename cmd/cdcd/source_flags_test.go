package main

import (
	"strings"
	"testing"
)

func TestSourceFlags_Password(t *testing.T) {
	f := func(password, want string) {
		t.Helper()
		s := sourceFlags{dsn: "mysql://cdcd:" + password + "@db.example:3307?ssl-mode=required", tables: "a.b"}
		props, err := s.properties("a")
		if err != nil || props["database.password"] != want || props["database.hostname"] != "db.example" || props["database.port"] != "3307" || props["database.user"] != "cdcd" {
			t.Errorf("%s: %v, %v", password, props, err)
		}
	}
	f("choose-one", "choose-one")
	f("${env:NAME}", "${env:NAME}")
	f("$%7Benv:NAME%7D", "${env:NAME}")
	f("${file:/etc/cdcd/my secret+:key}", "${file:/etc/cdcd/my secret+:key}")
	f("1%3Fa%40", "1?a@")
}

// TestSourceFlags_ShowNoPassword: no part of a password is in an error, nor taken for
// something else.
func TestSourceFlags_ShowNoPassword(t *testing.T) {
	for _, dsn := range []string{
		"mysql://cdcd:1?hunter2@host:3306", "mysql://cdcd:1/hunter2@host:3306", "mysql://cdcd:1#hunter2@host:3306", "mysql://cdcd:hunter2/x@host:3306",
		"mysql://cdcd:1@hunter2?x@host:3306", "mysql://cdcd:%hunter2@host", "mysql://cdcd:x@host?hunter2=1", "hunter2",
	} {
		s := sourceFlags{dsn: dsn, tables: "a.b"}
		if props, err := s.properties("a"); err == nil || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, %v", dsn, props, err)
		}
	}
}

// TestTail_Decimals: people read 3.50, programs what Debezium writes.
func TestTail_Decimals(t *testing.T) {
	for format, want := range map[string]string{"pretty": "string", "json": ""} {
		f := tailFlags{source: sourceFlags{dsn: "mysql://cdcd@db.example", tables: "a.b"}, format: formatFlag{text: format}}
		if props, err := f.properties(); err != nil || props["decimal.handling.mode"] != want {
			t.Errorf("%s: %q, %v", format, props["decimal.handling.mode"], err)
		}
	}
}

// TestSourceFlags_Transforms: values may have blanks.
func TestSourceFlags_Transforms(t *testing.T) {
	s := sourceFlags{dsn: "mysql://cdcd@db.example", tables: "a.b", transforms: []string{
		"ExtractNewRecordState add.fields=op,table drop.tombstones=false", "Filter language=jsr223.groovy condition=value.id == 1 && topic != 'x'",
	}}
	props, err := s.properties("a")
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]string{
		"transforms": "t1,t2", "transforms.t1.type": "ExtractNewRecordState", "transforms.t1.add.fields": "op,table", "transforms.t1.drop.tombstones": "false",
		"transforms.t2.language": "jsr223.groovy", "transforms.t2.condition": "value.id == 1 && topic != 'x'",
	} {
		if props[name] != want {
			t.Errorf("%s is %q, want %q", name, props[name], want)
		}
	}
	s.transforms = []string{"RegexRouter regex"}
	if _, err := s.properties("a"); err == nil {
		t.Error("an option without a value was taken")
	}
}
