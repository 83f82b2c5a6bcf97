package routing_test

import (
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/connector/property"
	"cdcd/internal/base/redact"
	"cdcd/schema"
)

// parseConfig returns a minimal configuration with additional pairs of names and values.
func parseConfig(t *testing.T, pairs ...string) *config.Config {
	t.Helper()
	props := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "topic.prefix": "shop",
		"database.hostname": "db", "database.user": "cdcd", "database.password": "secret", "database.server.id": "1",
	}
	for pair := range slices.Chunk(pairs, 2) {
		props[pair[0]] = pair[1]
	}
	cfg, _, err := config.Parse("shop", props)
	if err != nil {
		t.Fatal(err)
	}
	return &cfg
}

func TestSelectMoved(t *testing.T) {
	tracker := schema.New()
	for _, name := range []string{"a", "b"} {
		if _, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE " + name + " (id INT PRIMARY KEY)"}); err != nil {
			t.Fatal(err)
		}
	}
	route := func(regex, topic string) []string {
		return []string{"transforms", "r", "transforms.r.type", "org.apache.kafka.connect.transforms.RegexRouter", "transforms.r.regex", regex, "transforms.r.replacement", topic}
	}
	extract := func(field string) []string {
		return []string{"transforms", "k", "transforms.k.type", "org.apache.kafka.connect.transforms.ExtractField$Key", "transforms.k.field", field}
	}
	both := func(field, topic string) []string {
		return slices.Concat([]string{"transforms", "k,r"}, extract(field)[2:], route(`.*\.a`, topic)[2:])
	}
	outbox := func(key, topic string) []string {
		return []string{"transforms", "o", "transforms.o.type", "io.debezium.transforms.outbox.EventRouter", "transforms.o.table.field.event.key", key, "transforms.o.route.topic.replacement", topic}
	}
	prefix := []string{"topic.prefix", "other"}
	for name, c := range map[string]struct {
		before, after []string
		want          string
	}{
		"prefix":                {nil, prefix, "d.a d.b"},
		"delimiter":             {nil, []string{"topic.delimiter", "_"}, "d.a d.b"},
		"strategy":              {nil, []string{"topic.naming.strategy", "io.debezium.schema.SchemaTopicNamingStrategy"}, "d.a d.b"},
		"added route":           {nil, route(`.*\.a`, "x"), "d.a"},
		"removed route":         {route(`.*\.b`, "x"), nil, "d.b"},
		"prefix with a route":   {route(`.*\.a`, "x"), slices.Concat(route(`.*\.a`, "x"), prefix), "d.b"},
		"equivalent route":      {route(`.*\.a`, "x"), route(`.+a`, "x"), ""},
		"corrected transform":   {extract("dropped"), extract("id"), ""},
		"corrected, prefix":     {extract("dropped"), slices.Concat(extract("id"), prefix), "d.a d.b"},
		"corrected, same route": {both("dropped", "x"), both("id", "x"), ""},
		"corrected, new route":  {both("dropped", "x"), both("id", "y"), "d.a d.b"},
		"broken, new route":     {both("id", "x"), both("dropped", "y"), "d.a d.b"},
		"corrected router":      {outbox("dropped", "x"), outbox("id", "x"), ""},
		"router, new topic":     {outbox("dropped", "x"), outbox("id", "y"), "d.a d.b"},
		"other transform":       {nil, []string{"transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState"}, ""},
	} {
		tables := []string{"table.include.list", `d\..*`}
		previous, _ := parseConfig(t, slices.Concat(tables, c.before)...).Routing()
		moved, err := routing.SelectMoved(t.Context(), parseConfig(t, slices.Concat(tables, c.after)...), previous, tracker)
		var got []string
		for _, table := range moved {
			got = append(got, table.ID.String())
		}
		if err != nil || strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, %v; want %s", name, got, err, c.want)
		}
	}
}

// Release 0.3 passes the whole entry to ParseLists.
func TestRecord_RemainsReadableAsLists(t *testing.T) {
	r := routing.Recorder{Config: parseConfig(t, "table.include.list", `d\.a`)}.NewRecord(routing.Record{})
	lists, err := config.ParseLists(r.String())
	if err != nil || r.Routing == "" || !lists.Table(schema.ID{Database: "d", Name: "a"}) || lists.Table(schema.ID{Database: "d", Name: "b"}) {
		t.Errorf("%s selects other tables: %v", r.String(), err)
	}
}

func TestRecorder_NoticesChangeWithoutKey(t *testing.T) {
	unwrap := []string{"transforms", "u", "transforms.u.type", "io.debezium.transforms.ExtractNewRecordState"}
	recorder := func(more ...string) routing.Recorder {
		return routing.Recorder{Config: parseConfig(t, slices.Concat(unwrap, more)...), Durable: true, MaxBytes: 1000}
	}
	stored, err := recorder().Encode(new(recorder().NewRecord(routing.Record{})))
	if err != nil || strings.Contains(stored, "Extract") {
		t.Fatalf("stored %s, %v", stored, err)
	}
	for name, want := range map[string]bool{"topic.prefix": true, "transforms.u.add.fields": false} {
		if r := recorder(name, "op"); r.HasUnknownChange(r.Decode(stored)) != want {
			t.Errorf("%s: want a change: %t", name, want)
		}
	}
}

func TestSelectPublished(t *testing.T) {
	recorder := func(prefix, list string) routing.Recorder {
		return routing.Recorder{Config: parseConfig(t, "topic.prefix", prefix, "table.include.list", list)}
	}
	entry := func(prefix, list string) *schema.Table {
		return &schema.Table{Lists: recorder(prefix, list).NewRecord(routing.Record{}).String()}
	}
	tracker, id := schema.New(), schema.ID{Database: "d", Name: "a"}
	if _, err := tracker.Apply(schema.DDL{Statement: "CREATE TABLE d.a (id INT PRIMARY KEY)"}); err != nil {
		t.Fatal(err)
	}
	table, release03 := tracker.Table(id), &schema.Table{Lists: recorder("old", "d.a").NewRecord(routing.Record{}).Lists}
	for name, c := range map[string]struct {
		history []*schema.Table
		want    int
	}{
		"added again":           {[]*schema.Table{table, entry("new", "d.a"), entry("new", "d.b")}, 1},
		"moved back":            {[]*schema.Table{table, entry("new", "d.a"), entry("old", "d.a")}, 1},
		"created when excluded": {[]*schema.Table{entry("new", "d.a"), entry("new", "d.b"), table}, 0},
		"moved after upgrade":   {[]*schema.Table{table, release03, entry("old", "d.a")}, 0},
	} {
		if got := recorder("new", "d.a").SelectPublished(t.Context(), c.history, tracker, []schema.ID{id}); len(got) != c.want {
			t.Errorf("%s: got %v, want %d tables", name, got, c.want)
		}
	}
}

func TestRecorder_IsLost(t *testing.T) {
	newRecorder := func(secret string) routing.Recorder {
		key, err := property.NewKey(redact.NewSecret(secret))
		if err != nil {
			t.Fatal(err)
		}
		return routing.Recorder{Config: parseConfig(t), Key: key}
	}
	before, after := newRecorder("of-the-cluster-0"), newRecorder("of-the-cluster-1")
	seal := func(text string) string {
		sealed, err := before.Key.SealText("shop", text)
		if err != nil {
			t.Fatal(err)
		}
		return sealed
	}
	const lists = "table.include.list=d.t"
	for stored, isSealed := range map[string]bool{
		"": false, lists: false, routing.Record{Lists: lists, Routing: "topic.prefix=p"}.String(): false,
		seal(lists): true, routing.Record{Lists: lists, Routing: seal("topic.prefix=p")}.String(): true,
	} {
		if before.IsLost(stored) || after.IsLost(stored) != isSealed {
			t.Errorf("%q: lost with the same secret: %t, with another: %t", stored, before.IsLost(stored), after.IsLost(stored))
		}
	}
}
