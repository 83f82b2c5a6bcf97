package daemon

import (
	"errors"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/internal/contract/offline"
	"cdcd/internal/health/status"
	"cdcd/internal/test/env/wait"
	"cdcd/offsets"
	"cdcd/schema"
)

func TestOverview_ConnectorLifecycle(t *testing.T) {
	t.Parallel()
	props := shopWith(property.Map{"database.port": silentPort(t), "connect.timeout.ms": "50"})
	invalid := shopWith(property.Map{"database.port": "0"})
	d, _, _ := startNode(t, singleYAML(t, t.TempDir()), map[string]property.Map{"shop": props, "bad": invalid})
	ctx, admin := t.Context(), Admin{d.node}
	awaitState := func(state string) (detail status.Detail) {
		wait.Until(t, "the connector is "+state, func() bool {
			detail, _ = d.runner.board.Detail(ctx, "shop")
			return detail.State == state && detail.Stale == ""
		})
		return detail
	}
	first := awaitState("retrying")
	var links []string
	for _, l := range first.Links {
		links = append(links, l.Name+" "+string(l.Health))
	}
	if first.File != "shop.json" || first.Since.IsZero() || strings.Join(links, ", ") != "Binlog failing, Target unknown" {
		t.Errorf("without a database: %+v", first)
	}
	// Unlike View, LeaderView contains only what heartbeats have reported.
	v, err := d.node.LeaderView(ctx)
	if r := v.NodeReports["n1"]; err != nil || r == nil || !strings.Contains(r.Problems[0], "bad.json was rejected") {
		t.Errorf("the node reports %+v: %v", r, err)
	}
	if all, err := (boardSource{d.runner}).Histories(ctx, "n1"); len(all["shop"].Errors) == 0 {
		t.Errorf("the histories are %v: %v", all, err)
	}

	if err := admin.SetTarget(ctx, "shop", offsets.Paused); err != nil {
		t.Fatal(err)
	}
	if got := awaitState("paused"); !got.Since.Equal(first.Since) || len(got.Errors) == 0 {
		t.Errorf("paused: %+v", got)
	}

	config, err := sealConfig(d.runner.key, "shop", invalid)
	if err := errors.Join(err, admin.Delete(ctx, "shop"), d.node.Apply(ctx, offsets.PutConnector{Connector: "shop", Config: config})); err != nil {
		t.Fatal(err)
	}
	if got := awaitState("failed"); !got.Since.IsZero() || len(got.Errors) != 1 || !strings.Contains(got.Errors[0].Message, "database.port") {
		t.Errorf("recreated with an invalid configuration: %+v", got)
	}
}

func TestOverview_CapturedTables(t *testing.T) {
	t.Setenv("CDCD_TEST_LIST", "shop.b")
	tables := []*schema.Table{{ID: schema.ID{Database: "other", Name: "a"}}}
	for _, name := range []string{"", "b", "a", "signals", "dropped"} {
		tables = append(tables, &schema.Table{ID: schema.ID{Database: "shop", Name: name}, Dropped: name == "dropped"})
	}
	for want, props := range map[string]property.Map{
		"shop.a shop.b": {"table.include.list": "shop.*", "signal.data.collection": "shop.signals", "database.password": "${env:CDCD_TEST_UNSET}"},
		"shop.b":        {"table.include.list": "${env:CDCD_TEST_LIST}"},
		"":              {"table.include.list": "${env:CDCD_TEST_UNSET}"},
	} {
		got, err := listCaptured(offline.Connector{Name: "shop", Config: shopWith(props), Tables: tables}, config.Worker{})
		if strings.Join(got, " ") != want || (err != nil) != (want == "") {
			t.Errorf("got %q and %v, want %q", got, err, want)
		}
	}
}
