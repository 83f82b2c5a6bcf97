package config

import (
	"fmt"
	"strings"
	"testing"
)

const archiveKey = "aHVudGVyMmh1bnRlcjJodW50ZXIyaHVudGVyMmh1bnQ="

func archiveProps(settings string) map[string]string {
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "localhost", "database.user": "u",
		"database.server.id": "1", "topic.prefix": "p", "cdcd.archive.enabled": "true",
	}
	for setting := range strings.FieldsSeq(strings.ReplaceAll(settings, "KEY", archiveKey)) {
		name, value, _ := strings.Cut(setting, "=")
		props["cdcd.archive."+name] = value
	}
	return props
}

func TestArchive_ClusterValidation(t *testing.T) {
	t.Setenv("BLANK", " ,")
	t.Setenv("COMMENTED", "# current, since May\r\n"+archiveKey+" # new\n#old")
	w := Worker{Cluster: "prod", DataDir: "/data", HasPeers: true}
	const valid = "store.url=file:///data2 keys=KEY "
	for settings, want := range map[string]string{
		valid:                              "[] <nil>",
		"keys=KEY":                         "store.url: is required in a cluster",
		"store.url=s3://bucket":            "keys: is required in a cluster",
		valid + "store.url=file:///data":   "inside node.data",
		valid + "store.url=file:///data/a": "inside node.data",
		valid + "keys=KEY,KEYx":            "key 2 must be 32 random bytes",
		valid + "keys=${env:BLANK}":        "contains no key",
		valid + "keys=${env:COMMENTED}":    "[] <nil>",
		valid + "keys=#KEY":                "only a comment",
		valid + "key=KEY":                  "wrong store, key or retention",
		valid + "server.id=1":              "must differ",
		valid + "retention.bytes=0":        "must be -1, or at least",
		valid + "retention.ms=-1":          "[] <nil>",
		valid + "retention.ms=0":           "must be positive",
		valid + "enabled=false":            "has no effect",
	} {
		c, warnings, err := w.ParseConfig("c", archiveProps(settings))
		got := fmt.Sprint(warnings, err)
		if !strings.Contains(got, want) || strings.Contains(fmt.Sprintf("%s %+v %#v", got, c, c.Archive), archiveKey) {
			t.Errorf("%s: got %s, want %q and no key", settings, got, want)
		}
	}
	for name := range strings.FieldsSeq("enabled keys store.url retention.bytes segment.bytes server.id") {
		if _, err := w.Inspect("c", archiveProps(valid+name+"=${env:UNSET}")); err != nil {
			t.Errorf("unresolved %s: %v", name, err)
		}
	}
}

// Existing archives are found by these values.
func TestArchive_SingleNodeDefaults(t *testing.T) {
	c, _, err := Worker{Cluster: "prod", DataDir: "/my data"}.ParseConfig("a/b", archiveProps(""))
	if err != nil {
		t.Fatal(err)
	}
	a := c.Archive
	got := fmt.Sprintf("%s|%s|%s|%x|%s|%d", a.LocalDir, a.KeyFile, a.Prefix, a.ServerID, a.MaxAge, a.MaxBytes)
	if want := "/my data/archive|/my data/archive.key|binlog-archive/prod/a~2Fb/|cdcd0001|168h0m0s|0"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
