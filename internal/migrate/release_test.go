package migrate

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"testing"
	"time"

	"cdcd/api/connect"
	"cdcd/connector/property"
	"cdcd/internal/test/env/mysqltest"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// parsePairs parses space-separated NAME=VALUE pairs. "@Class" adds the transform t, and a name
// that begins with "t." is one of its options.
func parsePairs(text string) property.Map {
	props := property.Map{}
	for pair := range strings.FieldsSeq(text) {
		name, value, _ := strings.Cut(pair, "=")
		if class, ok := strings.CutPrefix(pair, "@"); ok {
			props["transforms"], name, value = "t", "t.type", class
		}
		if strings.HasPrefix(name, "t.") {
			name = "transforms." + name
		}
		props[name] = value
	}
	return props
}

// newReleaseMigration returns a migration of the connector "shop", and its report. An empty value
// in pairs removes a property.
func newReleaseMigration(t *testing.T, debezium string, back bool, pairs string) (*Migration, *strings.Builder) {
	t.Helper()
	props := parsePairs("connector.class=MySql topic.prefix=p database.user=u database.server.id=7 database.include.list=shop key.converter=" + jsonConverter + " value.converter=" + jsonConverter)
	if strings.HasPrefix(debezium, "1.") {
		maps.Copy(props, parsePairs("topic.prefix= database.server.name=p"))
	}
	maps.Copy(props, parsePairs(pairs))
	maps.DeleteFunc(props, func(_, value string) bool { return value == "" })
	var onCdcd property.Map
	if back {
		onCdcd, props = props, nil
	}
	out := new(strings.Builder)
	return &Migration{
		ToDebezium: back, Timeout: time.Minute,
		Connect: readOnlyAPI(t, serverInfo{Version: "4.3.1"}, debezium+".Final", props),
		Cdcd:    readOnlyAPI(t, serverInfo{Version: "4.3.1", Commit: "cdcd"}, "", onCdcd),
		Report:  func(_ string, kind Kind, text string) { fmt.Fprintf(out, "%s %s\n", kind, text) },
	}, out
}

// checkReport requires each line of want in the report, unless it begins with "!", which forbids it.
func checkReport(t *testing.T, report fmt.Stringer, want string) {
	t.Helper()
	for part := range strings.SplitSeq(want, "\n") {
		if text, forbidden := strings.CutPrefix(part, "!"); strings.Contains(report.String(), text) == forbidden {
			t.Errorf("want %q in:\n%s", part, report)
		}
	}
}

// The configurations lack a database, so each run ends after the conversion.
func TestRun_CarriesOldBehavior(t *testing.T) {
	const (
		unwrap = "@io.debezium.transforms.ExtractNewRecordState "
		mode   = "sets transforms.t.delete.tombstone.handling.mode="
		old    = "topic.prefix= database.server.name=p "
	)
	for _, c := range []struct {
		debezium         string
		back             bool
		props, set, want string
	}{
		{debezium: "1.9.8", want: "sets schema.name.adjustment.mode=avro\nbefore 2.0 defaults to schema.name.adjustment.mode=avro\nsets extended.headers.enabled=false"},
		{debezium: "1.9.8", props: "schema.name.adjustment.mode=none", want: "!sets schema.name"},
		{debezium: "1.9.8", set: "schema.name.adjustment.mode=", want: "!sets schema.name\nbecause of --set"},
		{debezium: "2.0.0", want: "!schema.name\n!databases.ddl"},
		{debezium: "1.9.8", props: "@ByLogicalTableRouter", want: "sets transforms.t.schema.name.adjustment.mode=avro"},
		{debezium: "1.9.8", props: "topic.prefix=p table.whitelist=a.b topic.delimiter=_", want: "removes topic.prefix\nremoves topic.delimiter"},
		{debezium: "1.9.8", props: "heartbeat.topics.prefix=hb topic.heartbeat.prefix=ignored", want: "sets topic.heartbeat.prefix=hb"},
		{debezium: "1.9.8", props: "database.history.store.only.monitored.tables.ddl=true", want: "sets schema.history.internal.store.only.captured.tables.ddl=true"},
		{debezium: "1.9.8", props: "provide.transaction.metadata=true transaction.topic=${database.server.name}.tx", want: "sets topic.transaction=tx"},
		{debezium: "1.9.8", props: "@EventRouter t.table.field.event.payload.id=k t.debezium.op.invalid.behavior=fatal", want: "sets transforms.t.table.field.event.key=k\nsets transforms.t.table.op.invalid.behavior=fatal"},
		{debezium: "2.0.1", props: "skipped.operations=d", want: "sets skipped.operations=d,t"},
		{debezium: "2.0.1", props: "skipped.operations=none", want: "sets skipped.operations=t"},
		{debezium: "2.1.4", props: "skipped.operations=none sanitize.field.names=true", want: "!sets skipped\nsets field.name.adjustment.mode=avro"},
		{debezium: "2.1.4", props: "skip.messages.without.change=true", want: "removes skip.messages"},
		{debezium: "2.2.0", props: "skip.messages.without.change=true", want: "!removes skip.messages"},
		{debezium: "3.0.4", want: "sets schema.history.internal.store.only.captured.databases.ddl=true\n!ssl"},
		{debezium: "3.0.5", want: "!databases.ddl"},
		{debezium: "3.5.2", props: "@EventRouter t.table.fields.additional.error.on.missing=false", want: "sets transforms.t.table.field.additional.missing=ignore"},
		{debezium: "2.7.4", props: unwrap, want: mode + "drop"},
		{debezium: "2.7.4", props: unwrap, set: "t.drop.tombstones=false", want: "!" + mode + "\nbecause of --set"},
		{debezium: "3.2.0", props: unwrap, want: "!" + mode + "\n!extended.headers"},
		{debezium: "3.2.0", props: "extended.headers.enabled=false", want: "removes extended.headers.enabled"},
		{debezium: "3.6.1", props: unwrap, want: "!across a change"},

		{back: true, debezium: "3.1.3", props: unwrap, want: mode + "tombstone"},
		{back: true, debezium: "3.6.1", props: unwrap + "t.delete.handling.mode=rewrite", want: mode + "rewrite\nremoves transforms.t.delete.handling.mode"},
		{back: true, debezium: "2.7.4", want: "sets schema.history.internal.store.only.captured.databases.ddl=false"},
		{back: true, debezium: "3.5.2", props: "@EventRouter t.table.field.additional.missing=ignore", want: "sets transforms.t.table.fields.additional.error.on.missing=false"},
		{back: true, debezium: "3.6.1", props: "snapshot.mode=schema_only table.whitelist=a.b", want: "sets snapshot.mode=no_data\n!table.include.list=a.b"},
		{back: true, debezium: "3.6.1", props: old + "table.whitelist=a.b", set: "topic.prefix=p", want: "sets table.include.list=a.b"},
		{
			back: true, debezium: "3.6.1", props: old + "column.blacklist=a.b.c sanitize.field.names=true database.history.kafka.bootstrap.servers=k:1",
			want: "sets topic.prefix=p\nsets column.exclude.list=a.b.c\nsets field.name.adjustment.mode=avro\nsets schema.history.internal.kafka.bootstrap.servers=k:1",
		},
	} {
		t.Run(c.debezium+" "+c.props, func(t *testing.T) {
			g, out := newReleaseMigration(t, c.debezium, c.back, c.props)
			g.Set = parsePairs(c.set)
			_ = g.Run(t.Context(), []string{"shop"})
			checkReport(t, out, c.want)
		})
	}
}

func TestRun_RefusesChangedColumns(t *testing.T) {
	server := mysqltest.Start(t, mysqltest.MySQL97)
	db := server.Database(t)
	server.Exec(t, "CREATE TABLE "+db+".t (a INT, b INT, f FLOAT)")
	login := fmt.Sprintf("database.hostname=%s database.port=%d database.user=%s database.password=%s database.include.list=%s", server.Host, server.Port, server.User, server.Password, db)
	g, out := newReleaseMigration(t, "1.9.8", false, login+" message.key.columns=.*:b,a")
	g.Check = func(context.Context, string, property.Map) error { return nil }
	for _, api := range []*API{&g.Connect, &g.Cdcd} {
		serve := *api
		*api = func(ctx context.Context, method, path string, body any) ([]byte, error) {
			if strings.HasSuffix(path, "/offsets") || strings.Contains(path, "?expand") {
				return []byte("{}"), nil
			}
			return serve(ctx, method, path, body)
		}
	}
	_ = g.Run(t.Context(), []string{"shop"})
	checkReport(t, out, "blocks the records would change: Debezium before 2.0 writes FLOAT as float64, with more digits: "+db+".t.f\n"+
		"blocks the records would change: Debezium before 2.5.3 orders message.key.columns\ndiffers in the records: Debezium before 2.6 has no ts_us")
}

func TestRun_RedactsEveryResponse(t *testing.T) {
	for _, failing := range []string{"/connectors/shop/status", "/", "/connector-plugins"} {
		g, out := newReleaseMigration(t, "3.6.1", false, "database.password=hunter2 driver.password=hunter2-long @Filter t.condition=a")
		g.Timeout = time.Millisecond
		serve := g.Connect
		g.Connect = func(ctx context.Context, method, path string, body any) ([]byte, error) {
			if path == failing {
				return nil, &connect.Problem{Code: http.StatusInternalServerError, Message: "cannot parse hunter2-long or hunter2"}
			}
			return serve(ctx, method, path, body)
		}
		err := g.Run(t.Context(), []string{"shop"})
		fmt.Fprintln(out, err)
		checkReport(t, out, "cannot parse "+mask+" or "+mask)
	}
}

func TestRedactError_KeepsTheType(t *testing.T) {
	err := redactError(&connect.Problem{Code: http.StatusNotFound, Message: "token"}, []string{"token", ""})
	if _, ok := errors.AsType[*connect.Problem](err); !ok || strings.Contains(err.Error(), "token") {
		t.Errorf("got %v", err)
	}
}
