package migrate

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/connector/property"
)

func TestExport_Load(t *testing.T) {
	const (
		msk    = `{"connectorArn": "arn:aws:kafkaconnect:eu-west-1:111122223333:connector/shop/ab-2", "connectorConfiguration": {"database.password": "hunter2"}`
		custom = msk + `, "workerConfiguration": {"revision": 1}}`
		plain  = `{"name": "shop", "config": {}}`
		topics = "offset.storage.topic=o status.storage.topic=s"
	)
	for _, c := range []struct{ text, worker, want string }{
		{msk + "}", "", "StringConverter offset.storage.topic:__amazon_msk_connect_offsets_shop_ab-2 "},
		{"\ufeff" + custom + "\r\n", "offset.storage.topic=o", "[offset.storage.topic:o status.storage.topic:__amazon_msk_connect_status_shop_ab-2]"},
		{msk + ",}", "", "invalid JSON"},
		{custom, "", "names a custom worker configuration"},
		{`{"connectorConfiguration": {}}`, "", "invalid connectorArn"},
		{plain, "", "requires the worker's offset.storage.topic"},
		{plain, "offset.storage.topic=o", "requires the worker's status.storage.topic"},
		{"connector.class=MySql\nname=shop", topics, "<nil>"},
		{"[" + plain + "," + plain + "]", topics, "twice"},
		{"", topics, "defines no connector"},
	} {
		e := Export{Path: filepath.Join(t.TempDir(), "export")}
		if err := os.WriteFile(e.Path, []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		var worker property.Map
		if c.worker != "" {
			worker = parsePairs(c.worker)
		}
		worker, err := e.Load(worker)
		got := fmt.Sprint(map[string]string(worker), err)
		if !strings.Contains(got, c.want) || strings.Contains(got, "hunter2") || (err == nil && e.list()["shop"].Info.Config["name"] != "shop") {
			t.Errorf("%s: got %s, want %s", c.text, got, c.want)
		}
	}
}

func TestExport_NeverGuessesRelease(t *testing.T) {
	for _, c := range []struct{ stated, reported, want string }{
		{"", "", "pass --debezium-release"},
		{"1.9.8", "", "1.9.8 <nil>"},
		{"", "3.7.1.Final", "3.7.1 <nil>"},
		{"2.7.4", "3.7.1.Final", "reports Debezium 3.7.1"},
	} {
		if got := fmt.Sprint((&Export{Release: c.stated}).findRelease("shop", c.reported)); !strings.Contains(got, c.want) {
			t.Errorf("%v: got %s", c, got)
		}
	}
}
