package config

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/schema"
)

func TestRelease_ConnectorBeforeWorker(t *testing.T) {
	f := func(all, own, want string) {
		t.Helper()
		props := shop()
		if own != "" {
			props["debezium.version"] = own
		}
		w := Worker{Properties: map[string]string{"debezium.version": all}}
		if warnings, err := w.Check(); err != nil || len(warnings) > 0 {
			t.Errorf("%v, %v", warnings, err)
		}
		if c, _, err := w.ParseConfig("shop", props); err != nil || c.Format.Version != want {
			t.Errorf("%q, %v, want %s", c.Format.Version, err, want)
		}
	}
	f("", "", DebeziumVersion)
	f("", "3.7", "3.7.1.Final")
	f("3.7", "", "3.7.1.Final")
	f("3.7", "3.6", "3.6.1.Final")
	if _, err := (Worker{Properties: map[string]string{"debezium.version": "2.7"}}).Check(); err == nil {
		t.Error("an unknown release is taken")
	}
}

func TestRelease_Int16Columns(t *testing.T) {
	keep, id := parsed(t, "debezium.version", "3.7", "cdcd.tinyint.int16.columns", `shop\.t\.old.*`).Format.KeepInt16, schema.ID{Database: "shop", Name: "t"}
	if !keep(id, "older") || keep(id, "bold") {
		t.Error("the list matches other columns than it names")
	}
	if _, warnings, _ := Parse("shop", shop("cdcd.tinyint.int16.columns", ".*")); !strings.Contains(fmt.Sprint(warnings), "debezium.version") {
		t.Errorf("the list has no effect in 3.6, and the warnings are %v", warnings)
	}
}

func TestWebhook_RefusedURL(t *testing.T) {
	for address, want := range map[string]string{
		" ": "requires", "ftp://127.0.0.1/s3cret": "requires", "http:///s3cret": "requires", "http://[/s3cret": "requires",
		"http://127.0.0.1/s3cret": "allow.private", "http://[::ffff:127.0.0.1]/s3cret": "allow.private",
	} {
		_, _, err := Parse("shop", shop("notification.enabled.channels", "http", "notification.http.url", address))
		if text := fmt.Sprint(err); !strings.Contains(text, want) || strings.Contains(text, "s3cret") {
			t.Errorf("%s: %s", address, text)
		}
	}
}

func TestRelease_RemovedOptionsOfUnwrap(t *testing.T) {
	f := func(release, prefix string, ignored bool) {
		t.Helper()
		props := shop("debezium.version", release, "transforms", "u", "transforms.u.type", "ExtractNewRecordState", "transforms.u.drop.tombstones", "false")
		delete(props, "topic.prefix")
		props[prefix] = "p"
		if _, warnings, err := Parse("shop", props); err != nil || strings.Contains(fmt.Sprint(warnings), "since 3.2") != ignored {
			t.Errorf("%s with %s: %v, %v", release, prefix, warnings, err)
		}
	}
	f("3.6", "topic.prefix", false)
	f("3.7", "topic.prefix", true)
	f("3.7", "database.server.name", false)
}
