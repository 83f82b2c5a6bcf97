package main

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/connector/property"
	"cdcd/internal/testenv/kafkatest"
	"cdcd/offsets"
)

func TestStoreGC_FindsConnector(t *testing.T) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	path, cfg := configured(t) // only the connector's override names a working broker
	node, broker, store := running(t, cfg), kafkatest.Fake(t), t.TempDir()
	broker.CreateTopic(t, "a", 1, nil)
	t.Setenv("GC_BROKERS", broker.Bootstrap())
	props := property.Map{
		"connector.class": "MySql", "topic.prefix": "p", "database.hostname": "127.0.0.1", "database.server.id": "7", "database.user": "u",
		"database.password": "${env:GC_UNSET}", "producer.override.bootstrap.servers": "${env:GC_BROKERS}",
		"exactly.once.support": "disabled", "cdcd.large.store.url": "file://" + store,
	}
	config, err := json.Marshal(props)
	check(err)
	check(node.Apply(t.Context(), offsets.PutConnector{Connector: "shop", Config: config}))
	dir := folder{t: t, path: filepath.Dir(path)}
	dir.write("shop.json", `{"name": "shop", "config": {"edited": "but not applied"}}`)
	dir.write("old.json", fmt.Sprintf(`{"name": "old", "config": %s}`, config))
	file := filepath.Join(dir.path, "old.json")

	for name, flags := range map[string]string{"shop": "", "old": " --file " + file} {
		object := filepath.Join(store, name, "a", "2020-01-01", strings.Repeat("a", 64))
		check(os.MkdirAll(filepath.Dir(object), 0o700))
		check(os.WriteFile(object, []byte("xy"), 0o600))
		check(os.Chtimes(object, time.Time{}, time.Now().AddDate(0, 0, -8)))
		line := "store gc --connector " + name + flags
		says(t, line, does(t, path, line+" --grace 9d"), "kept, recent:       1 object")
		says(t, line, does(t, path, line+" --dry-run"), "would delete:       1 object, 2 B", "scanning topic 1 of 1, a\n")
		says(t, line, does(t, path, line), "deleted:            1 object, 2 B")
		if _, err := os.Stat(object); err == nil {
			t.Errorf("%s kept the object", line)
		}
	}
	for flags, want := range map[string]string{
		"old": "use --file", "shop --file " + file: "unknown connector", "shop --file " + file + ".json": "no such file",
		"shop --grace 23h": "at least 1d", "shop --grace 7": "invalid duration", "shop --grace 213506d": "invalid duration",
		"shop --timeout 0": "must be positive", "shop --extra-topic a.*": "invalid topic name",
	} {
		_, err := commands(t, path, "store gc --connector "+flags)
		says(t, flags, fmt.Sprint(err), want)
	}
}

func TestStepProgress_Terminal(t *testing.T) {
	screen := &paper{columns: 80, height: 24}
	p := stepProgress{w: io.Discard, footer: footer{screen: screen}}
	p.report("listing", 1, 0)
	p.report("deleting", 1000, 4000)
	if got := strings.TrimSpace(screen.seen()); got != "deleting: 1,000 of 4,000 (25%)" {
		t.Errorf("screen = %q", got)
	}
	p.erase()
	if got := screen.seen(); got != "" {
		t.Errorf("erased screen = %q", got)
	}
}
