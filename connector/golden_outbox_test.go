package connector

import (
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/oracle/golden"
)

// TestGolden_OutboxExpanded: Debezium's task dies at the case's first batch, because one of
// its payloads is an array. Here each payload has its own schema.
func TestGolden_OutboxExpanded(t *testing.T) {
	c, err := golden.Load("outbox_expand")
	if err != nil {
		t.Fatal(err)
	}
	c.Config["value.converter"], c.Config["value.converter.schemas.enable"] = "org.apache.kafka.connect.json.JsonConverter", "false"
	cfg, _, err := config.Parse(c.Name, c.Config)
	if err != nil {
		t.Fatal(err)
	}
	records, err := replayCase(t, c, cfg)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, r := range records {
		if r.Topic != cfg.Format.TopicPrefix { // of DDL
			got = append(got, r.Topic[len("g_outbox_expand.ev."):]+" "+*r.Value)
		}
	}
	want := []string{
		`Order {"payload":{"id":42,"big":12345678901,"lines":[{"q":1.5}]},"tenant":"t1"}`,
		`Customer {"payload":null,"tenant":"t2"}`,
		`Order {"payload":[1,2],"tenant":null}`,
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
