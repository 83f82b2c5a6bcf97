package advice

import (
	"fmt"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/configtest"
	"cdcd/schema"
	"cdcd/source"
)

func TestGaps(t *testing.T) {
	t.Parallel()
	f := func(name, want string, info source.ServerInfo, config ...string) {
		t.Helper()
		var tables []*schema.Table
		for _, id := range []schema.ID{{Database: "a", Name: "t"}, {Database: "a", Name: "u"}, {Database: "b", Name: "t"}, {Database: "c", Name: "t"}} {
			tables = append(tables, &schema.Table{ID: id})
		}
		var got []string
		for _, g := range FindLoggingGaps(info, configtest.Parsed(t, config...).Filter, tables) {
			_, text, _ := strings.Cut(g.Text, " (")
			if g.intended {
				text += ", as is meant"
			}
			got = append(got, text)
		}
		if strings.Join(got, "; ") != want {
			t.Errorf("%s: got %q", name, got)
		}
	}
	const (
		replica = "log_slave_updates or log_replica_updates is OFF), so only changes made directly on this server are published"
		ignored = "binlog-ignore-db): changes in a are never published"
	)
	f("a server that logs everything", "", source.ServerInfo{LogsReplicated: true, Replicates: true})
	f("a server alone", "", source.ServerInfo{})
	f("a replica", replica, source.ServerInfo{Replicates: true})
	f("a database that is not captured", "", source.ServerInfo{BinlogIgnoreDB: []string{"a", "mysql"}}, "table.include.list", `b\..*`)
	f("a database that is captured by name", ignored, source.ServerInfo{BinlogIgnoreDB: []string{"a"}}, "table.include.list", `b\..*,a\.t`)
	f("one of all", ignored+", as is meant", source.ServerInfo{BinlogIgnoreDB: []string{"a"}})
	f("all of all", "binlog-ignore-db): changes in a, b, c are never published", source.ServerInfo{BinlogIgnoreDB: []string{"a", "b", "c"}})
	f("the others", "binlog-do-db): changes in b, c are never published", source.ServerInfo{BinlogDoDB: []string{"A"}, BinlogIgnoreDB: []string{"a"}}, "database.include.list", "a,b,c")
	f("both", replica+"; "+ignored, source.ServerInfo{Replicates: true, BinlogIgnoreDB: []string{"a"}}, "database.include.list", "a")
}

// TestFilter_Unasked: what a list under an old name would leave out is named, and captured.
func TestFilter_Unasked(t *testing.T) {
	f := func(want string, changes ...string) {
		t.Helper()
		tables := []schema.ID{{Database: "shop", Name: "orders"}, {Database: "shop", Name: "people"}, {Database: "crm", Name: "people"}, {Database: "mysql", Name: "user"}}
		cfg, _, err := config.Parse("shop", configtest.Shop(changes...))
		if err != nil {
			t.Fatal(err)
		}
		core, logs := observer.New(zap.WarnLevel)
		c := &Advisor{Config: &cfg, log: zap.New(core)}
		tracker := schema.New()
		for _, id := range tables {
			tracker.Put(&schema.Table{ID: id})
		}
		c.warnIneffectiveFilters(tracker)
		var got []string
		for _, e := range logs.All() {
			for _, name := range e.ContextMap()["tables"].([]any) {
				got = append(got, name.(string))
			}
		}
		if s := strings.Join(got, " "); s != want {
			t.Errorf("%q: got %q, want %q", changes, s, want)
		}
	}
	f("")
	f("crm.people shop.people", "table.whitelist", `shop\.orders`)
	f("shop.people", "table.whitelist", `shop\.orders`, "database.include.list", "shop")
	f("shop.orders", "table.blacklist", `shop\.orders`)
	f("crm.people", "database.whitelist", "shop")
	f("", "table.whitelist", `shop\.orders`, "table.include.list", `shop\.people`)
}

func TestCascadeFindings_Bounded(t *testing.T) {
	found := CascadingKeys{}
	for i := range MaxLoggedNames + 7 {
		found[schema.ID{Database: "d", Name: fmt.Sprint(i)}] = []schema.ForeignKey{{Name: "k"}}
	}
	if got := cascadeFindings(&config.Config{}, source.ServerInfo{}, found, nil); len(got) != MaxLoggedNames+1 || !strings.Contains(got[MaxLoggedNames].Text, "7 more cascading foreign keys in captured tables") {
		t.Errorf("%d findings, the last is %v", len(got), got[len(got)-1])
	}
}

func TestCheckPosition_GTIDsEnabledLater(t *testing.T) {
	for _, c := range []struct {
		mode     string
		pos      event.Position
		warnings int
	}{
		{"ON", event.Position{File: "binlog.000001"}, 1},
		{"ON", event.Position{File: "binlog.000001", GTIDs: event.GTIDText("")}, 0},
		{"ON", event.Position{}, 0},
		{"ON_PERMISSIVE", event.Position{File: "binlog.000001"}, 0},
	} {
		core, logs := observer.New(zap.WarnLevel)
		New(zap.New(core), nil).CheckPosition(source.ServerInfo{GTIDMode: c.mode}, c.pos)
		if logs.Len() != c.warnings {
			t.Errorf("%+v: got %v", c, logs.All())
		}
	}
}
