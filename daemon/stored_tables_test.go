package daemon

import (
	"encoding/json"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

func TestDefineTable_StoresNoRowValues(t *testing.T) {
	t.Parallel()
	const value = "ann@example.com"
	node := singleNode(t)
	sc := StoredConnector{store: connectWorker{node: node}.offsetStore("shop"), config: config.Config{Name: "shop"}, level: offsets.Newest}
	sc.settings.Config.Node.Data = t.TempDir()
	if err := sc.loadRaftState(t.Context()); err != nil {
		t.Fatal(err)
	}
	state := event.State{
		N: 1, Position: event.Position{File: "binlog.000001", Offset: 4}, Schema: 1,
		Snapshot: &event.Progress{Tables: []*event.TableProgress{{Parts: []event.Part{{To: []string{value}}, {View: event.Unread}}}}},
		Signals:  &event.Signals{Tables: []*event.Incremental{{Signal: "s", Filter: "email > '" + value + "'", After: []string{value}}}},
	}
	if err := sc.DefineTable(t.Context(), &schema.Table{ID: schema.ID{Database: "d", Name: "t"}, Version: 1}, state); err != nil {
		t.Fatal(err)
	}
	node.Read(func(s *offsets.State) { state = s.Offset("shop") })
	if text, _ := json.Marshal(state); strings.Contains(string(text), value) || !state.Signals.HasSealedConditions() || state.Signals.Conditions == "" {
		t.Errorf("want no row value, and an encrypted condition: %s", text)
	}
}
