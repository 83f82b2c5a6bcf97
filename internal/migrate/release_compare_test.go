package migrate

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/schema"
)

// convertOffline runs the steps of the plan that need no database.
func convertOffline(t *testing.T, g *Migration) *move {
	t.Helper()
	m := g.newMove("shop")
	for _, step := range []func(context.Context) error{m.observe, m.origin.inspect, m.convertConfig} {
		if err := step(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return m
}

func TestCarryDeleteHandling(t *testing.T) {
	const refused = "refused"
	for _, c := range []struct {
		debezium         string
		back             bool
		props, set, want string // want lists the new option and the two old ones
	}{
		{debezium: "1.9.8", want: "drop,,"},
		{debezium: "3.1.3", want: "drop,,"},
		{debezium: "3.2.0", want: ",,"},
		{debezium: "2.4.2", props: "t.delete.tombstone.handling.mode=rewrite", want: "drop,,"},
		{debezium: "2.5.0", props: "t.delete.tombstone.handling.mode=rewrite t.drop.tombstones=false", want: "rewrite,,"},
		{debezium: "2.7.4", props: "t.delete.handling.mode=none", want: "tombstone,,"},
		{debezium: "2.7.4", props: "t.drop.tombstones=false", want: ",,false"},
		{debezium: "2.7.4", props: "t.drop.tombstones=false", set: "debezium.version=3.7", want: refused},
		{debezium: "3.7.1", props: "t.drop.tombstones=false", want: ",,"},
		{back: true, debezium: "2.7.4", want: "tombstone,,"},
		{back: true, debezium: "2.7.4", props: "t.drop.tombstones=false", want: ",,false"},
		{back: true, debezium: "2.7.4", props: "t.drop.tombstones=false debezium.version=3.7", want: "tombstone,,"},
		{back: true, debezium: "3.1.3", props: "t.delete.tombstone.handling.mode=delete-to-tombstone", want: refused},
		{back: true, debezium: "3.6.1", props: "t.delete.handling.mode=rewrite t.drop.tombstones=false", want: "rewrite-with-tombstone,,"},
		{back: true, debezium: "3.6.1", props: "t.drop.tombstones=true", want: "drop,,"},
		{back: true, debezium: "3.6.1", props: "t.drop.tombstones=false", want: refused},
	} {
		g, _ := newReleaseMigration(t, c.debezium, c.back, "@ExtractNewRecordState "+c.props)
		g.Set = parsePairs(c.set)
		m := convertOffline(t, g)
		o := options{props: m.config, prefix: "transforms.t."}
		got := o.get(deleteMode) + "," + o.get(oldDeleteMode) + "," + o.get(dropTombstones)
		if m.reportRemaining(nil) != nil {
			got = refused
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func TestCarryOver_KeepsMariaDBEncrypted(t *testing.T) {
	for debezium, want := range map[string]string{"3.0.7": "trust", "3.0.8": ""} {
		g, _ := newReleaseMigration(t, debezium, false, "")
		m := g.newMove("shop")
		m.config, m.debezium = parsePairs("connector.class=MariaDbConnector topic.prefix=p"), parseRelease(debezium)
		m.carryOver()
		if m.config["database.ssl.mode"] != want {
			t.Errorf("%s: got %v", debezium, m.config)
		}
	}
}

func TestReportRemaining(t *testing.T) {
	const (
		plainKeys  = " key.converter.schemas.enable=false"
		precise    = "bigint.unsigned.handling.mode=precise"
		flink      = "converters=d d.type=io.debezium.connector.mysql.converters.MysqlDebeziumTimeConverter "
		darcytech  = "converters=d d.type=com.darcytech.debezium.converter.MySqlDateTimeConverter "
		oryanmoshe = "converters=d d.type=oryanmoshe.kafka.connect.util.TimestampConverter "
	)
	for _, c := range []struct {
		debezium                  string
		back, blocks              bool
		props, set, columns, want string
	}{
		{debezium: "3.6.1", want: "!in the records"},
		{debezium: "3.7.1", columns: "k TINYINT KEY", want: "!in the records"},
		{debezium: "1.9.8", want: "has no ts_us\ntransaction as the last field\nno name for the transaction block"},
		{debezium: "1.8.1", blocks: true, want: "before 1.9"},
		{debezium: "1.9.8", props: "source.struct.version=v1", blocks: true, want: "source block"},
		{debezium: "1.9.8", props: "provide.transaction.metadata=true transaction.topic=tx", blocks: true, want: "transaction topic"},
		{debezium: "1.9.8", props: "database.server.name=1p", blocks: true, want: "first digit"},
		{debezium: "1.9.8", props: "database.server.name=1p" + plainKeys, want: "first digit"},
		{debezium: "1.9.8", props: "@EventRouter t.table.field.event.payload.id=a t.table.field.event.key=b", blocks: true, want: "payload.id"},
		{debezium: "1.9.8", columns: "f FLOAT", blocks: true, want: "more digits: shop.t.f"},
		{debezium: "1.9.8", columns: "f FLOAT, g FLOAT(7,2)", props: "column.exclude.list=shop.t.f", want: "!FLOAT"},
		{debezium: "1.9.8", columns: "k INT KEY COMMENT 'c'", props: "include.schema.comments=true", blocks: true, want: "comments"},
		{debezium: "2.1.1", columns: "s TIMESTAMP(3) NULL", blocks: true, want: "trailing zeros"},
		{debezium: "2.1.2", columns: "s TIMESTAMP(3) NULL", want: "!trailing zeros"},
		{debezium: "2.2.1", columns: "`1a` INT", props: "field.name.adjustment.mode=avro", blocks: true, want: "field names: shop.t.1a"},
		{debezium: "2.3.7", columns: "k BIGINT UNSIGNED KEY", props: precise, blocks: true, want: "shop.t.k (key); keys include their schema"},
		{debezium: "2.3.7", columns: "k BIGINT UNSIGNED KEY", props: precise + plainKeys, want: "precision"},
		{debezium: "2.3.7", columns: "v BIGINT UNSIGNED", props: precise, want: "precision"},
		{debezium: "2.3.7", columns: "v BIGINT UNSIGNED", props: precise + " @ValueToKey t.fields=v", blocks: true, want: "shop.t.v (key)"},
		{debezium: "2.3.7", columns: "k INT KEY", props: "datatype.propagate.source.type=.*INT", blocks: true, want: "source.column.name"},
		{debezium: "2.3.7", columns: "k INT KEY, v INT", props: "column.propagate.source.type=.*v", want: "source.column.name: shop.t.v"},
		{debezium: "2.5.2", columns: "a INT, b INT", props: "message.key.columns=shop.t:b,a" + plainKeys, blocks: true, want: "orders message.key.columns"},
		{debezium: "2.5.2", columns: "a INT, b INT, PRIMARY KEY (b, a)", props: "message.key.columns=shop.other:b,a", want: "!orders"},
		{debezium: "2.6.2", columns: "b BLOB", props: "column.truncate.to.3.chars=shop.t.b", blocks: true, want: "truncate binary"},
		{debezium: "3.0.4", props: "@TimezoneConverter t.converted.timezone=UTC t.include.list=source:t", blocks: true, want: "include.list omits"},
		{debezium: "3.6.1", columns: "b TINYINT(1)", want: "BOOLEAN"},
		{debezium: "3.6.1", columns: "s TIMESTAMP KEY", props: flink + plainKeys, blocks: true, want: "d.format.timezone=ZONE: shop.t.s (key)"},
		{debezium: "3.6.1", columns: "s TIMESTAMP KEY", props: flink, set: "d.format.timezone=UTC+8", want: "!Java class"},
		{debezium: "3.6.1", columns: "s TIMESTAMP NULL", props: flink, want: "ZONE: shop.t.s"},
		{debezium: "3.6.1", columns: "k DATETIME DEFAULT NOW() KEY", props: flink, blocks: true, want: "default of a DATETIME"},
		{debezium: "3.6.1", columns: "k DATETIME DEFAULT NOW() KEY", props: flink + plainKeys, want: "default of a DATETIME"},
		{debezium: "3.6.1", columns: "k DATETIME KEY", props: flink, want: "invalid dates"},
		{debezium: "3.6.1", columns: "k DATE DEFAULT '2020-01-02' KEY", props: flink + "time.precision.mode=connect", blocks: true, want: "misread"},
		{debezium: "3.6.1", columns: "k TIME KEY", props: flink, set: "d.format.time=HH", blocks: true, want: "null for TIME"},
		{debezium: "3.6.1", columns: "k TIME KEY", props: flink + "d.format.time=HH'Y'", want: "!null for TIME"},
		{debezium: "3.6.1", columns: "k DATE KEY", props: flink + "d.format.date=YYYY", set: "d.format.date=yyyy", blocks: true, want: "week-based year: shop.t.k (key)"},
		{debezium: "3.6.1", columns: "k DATE KEY", props: flink + "d.format.date=MMM", blocks: true, want: "locale"},
		{debezium: "3.6.1", columns: "k DATE KEY", props: darcytech, want: "!snapshots"},
		{debezium: "3.6.1", columns: "k TIMESTAMP KEY", props: darcytech + "d.format.timestamp=X", blocks: true, want: "null in snapshots\nfails on X\ntimestamp.zone=ZONE"},
		{debezium: "3.6.1", columns: "k DATE KEY, v TIME", props: oryanmoshe, blocks: true, want: "week-based\nprevious day\nnull for TIME: shop.t.v"},
		{debezium: "3.6.1", columns: "k TIMESTAMP KEY", props: oryanmoshe + "d.format.datetime=S", blocks: true, want: "midnight\nmilliseconds\n!ZONE"},
		{debezium: "2.1.1", columns: "s TIMESTAMP(3) NULL", props: flink, want: "!trailing zeros"},
		{debezium: "3.6.1", columns: "s TIMESTAMP KEY", props: flink + "converters=z,d z.type=io.debezium.connector.binlog.converters.ZeroDateFallbackConverter", want: "!Java class"},
		{back: true, debezium: "3.6.1", columns: "k TIME KEY", props: flink, blocks: true, want: "null for TIME"},
		{back: true, debezium: "3.6.1", columns: "k TIME KEY", props: flink, set: "d.format.time=HH:mm:ss", want: "!null for TIME"},
		{back: true, debezium: "2.7.4", columns: "v VECTOR(3)", blocks: true, want: "VECTOR"},
		{back: true, debezium: "2.7.4", props: "@ExtractNewRecordState t.replace.null.with.default=false", blocks: true, want: "ignores replace.null\ncontext headers"},
		{back: true, debezium: "3.2.0", props: "extended.headers.enabled=false", want: "in the records: Debezium before 3.2.1 ignores extended.headers"},
		{back: true, debezium: "3.2.1", props: "extended.headers.enabled=false", want: "!headers"},
		{back: true, debezium: "3.1.3", props: "extended.headers.enabled=false", want: "!headers"},
		{back: true, debezium: "3.7.1", columns: "k TINYINT KEY", blocks: true, want: "int16 instead of int8"},
		{back: true, debezium: "3.7.1", columns: "k TINYINT KEY", props: "debezium.version=3.7 cdcd.tinyint.int16.columns=.*", blocks: true, want: "ignores cdcd.tinyint"},
		{back: true, debezium: "3.6.1", columns: "k TINYINT KEY", props: "debezium.version=3.7 cdcd.tinyint.int16.columns=.*", want: "!TINYINT as"},
	} {
		t.Run(c.want, func(t *testing.T) {
			g, out := newReleaseMigration(t, c.debezium, c.back, "database.hostname=h "+c.props)
			g.Set = parsePairs(c.set)
			m := convertOffline(t, g)
			onCdcd := m.config
			if c.back {
				onCdcd = m.source.config
			}
			cfg, _, err := config.Parse("shop", onCdcd)
			if err != nil {
				t.Fatal(err)
			}
			tracker := schema.New()
			if _, err := tracker.Apply(schema.DDL{Statement: "CREATE TABLE shop.t (" + strings.TrimPrefix(c.columns+", n INT", ", ") + ")"}); err != nil {
				t.Fatal(err)
			}
			columns := listColumns(tracker.Tables(), &cfg.Format, m.config)
			err = m.reportRemaining(columns)
			fmt.Fprintln(out, err)
			checkReport(t, out, c.want)
			if (err != nil) != c.blocks {
				t.Errorf("got %v", err)
			}
			g.AllowRecordChanges = true
			out.Reset()
			if err := m.reportRemaining(columns); err != nil {
				t.Errorf("got %v although changes are allowed", err)
			}
			checkReport(t, out, c.want)
		})
	}
}

func TestReleaseChanges_Documented(t *testing.T) {
	page, err := os.ReadFile("../../docs/reference/debezium-releases.md")
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(strings.ReplaceAll(string(page), "`", ""), "## Changes that block a move")
	always, forKeys, _ := strings.Cut(text, "These block only if")
	for level, table := range map[impact]string{rowImpact: always, schemaImpact: forKeys} {
		rows := 0
		for _, row := range releaseChanges() {
			if row.impact != level || row.carry != nil {
				continue
			}
			rows++
			since := "any"
			if row.since != (release{}) {
				since = row.since.String()
			}
			if want := fmt.Sprintf("| %s | %s |", since, strings.TrimSpace(row.class+" "+row.text)); !strings.Contains(table, want) {
				t.Errorf("the page lacks %s", want)
			}
		}
		if n := strings.Count(table, "\n| ") - 1; n != rows {
			t.Errorf("a table has %d rows, want %d", n, rows)
		}
	}
}

func TestConvertsTinyInt_IgnoresOtherConverters(t *testing.T) {
	for aliases, want := range map[string]bool{"d": false, "d,b": true} {
		props := parsePairs("d.type=x.MySqlDateTimeConverter b.type=x.TinyIntOneToBooleanConverter converters=" + aliases)
		if got := convertsTinyInt(options{props: props}); got != want {
			t.Errorf("%s: got %t", aliases, got)
		}
	}
}
