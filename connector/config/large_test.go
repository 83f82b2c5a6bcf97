package config

import (
	"cmp"
	"fmt"
	"strings"
	"testing"
)

func TestLarge_Validation(t *testing.T) {
	const s3 = "*values=store *store.url=s3://bucket/p "
	for settings, want := range map[string]string{
		"*values=CHUNK":                               "",
		"*values=store":                               "cdcd.large.store.url: is required",
		"*values=store *store.region=eu-west-1":       "cdcd.large.store.url: is required",
		"*values=chunk exactly.once.support=disabled": "requires Kafka transactions",
		"*values=chunk topic.creation.default.cleanup.policy=delete,compact":   "compaction",
		"*values=chunk *threshold.bytes=1023":                                  "1024",
		"*values=store *store.url=s3://id:hunter2@bucket":                      "cdcd.large.store.url: must not contain credentials",
		"*threshold.bytes=2000":                                                "has no effect",
		"*store.url=file:///values":                                            "only by cdcd store gc",
		s3 + "*store.sse=aes256 topic.creation.default.cleanup.policy=compact": "",
		s3 + "*store.access.key.id=id *store.secret.access.key=hunter2":        "",
		s3 + "*store.endpont=http://x":                                         "wrong store",
		s3 + "name=" + strings.Repeat("é", 43):                                 "at most 255 bytes",
		s3 + "*store.sse.kms.key.id=k":                                         "cdcd.large.store.sse.kms.key.id: requires",
		s3 + "*store.secret.access.key=hunter2":                                "cdcd.large.store.access.key.id: is required",
	} {
		props := map[string]string{
			"connector.class": "io.debezium.connector.mysql.MySqlConnector", "database.hostname": "localhost", "database.user": "u",
			"database.server.id": "1", "topic.prefix": "p",
		}
		for setting := range strings.FieldsSeq(strings.ReplaceAll(settings, "*", "cdcd.large.")) {
			name, value, _ := strings.Cut(setting, "=")
			props[name] = value
		}
		c, warnings, err := Parse(cmp.Or(props["name"], "c"), props)
		got := fmt.Sprint(warnings, err)
		if (want == "" && err != nil) || !strings.Contains(got, want) || strings.Contains(fmt.Sprintf("%s %+v %#v", got, c, c), "hunter2") {
			t.Errorf("%s: got %s, want %q and no secret", settings, got, want)
		}
	}
}

func TestLarge_InspectAcceptsUnresolvedReferences(t *testing.T) {
	settings := map[string]string{
		"values": "store", "threshold.bytes": "2000", "store.url": "s3://bucket", "store.endpoint": "http://localhost", "store.region": "r",
		"store.access.key.id": "id", "store.secret.access.key": "key", "store.sse": "aws:kms", "store.sse.kms.key.id": "k",
	}
	for unresolved := range settings {
		props := shop()
		for name, value := range settings {
			props["cdcd.large."+name] = value
		}
		props["cdcd.large."+unresolved] = "${env:CDCD_UNSET}"
		if warnings, err := (Worker{}).Inspect("shop", props); err != nil || strings.Contains(fmt.Sprint(warnings), "cdcd.large") {
			t.Errorf("%s: got %v, %v", unresolved, warnings, err)
		}
	}
}
