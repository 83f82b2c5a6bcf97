package daemon

import (
	"errors"
	"net"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/api/connect"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/daemontest"
	"cdcd/offsets"
)

// An unreachable database server causes a warning only if a list changes, and never a failure.
func TestSubmit_AddedTablesWithoutServer(t *testing.T) {
	f := newFiles(t, newMemory())
	host, port, _ := net.SplitHostPort(daemontest.Address(t))
	warnings := func(list, password string) int {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		s := submission{registry: f.to, key: f.key, dataDir: f.data, log: zap.New(core)}
		config := property.Map{
			"connector.class": "MySql", "database.hostname": host, "database.port": port, "database.user": "u", "database.password": password,
			"database.server.id": "7", "topic.prefix": "p", "table.include.list": list,
		}
		if _, err := submitAndWait(t.Context(), s, []configfile.Connector{{Name: "shop", Config: config}}); err != nil {
			t.Fatal(err)
		}
		return logs.FilterMessageSnippet("cannot check whether the configuration adds tables").Len()
	}
	if warnings("shop.a", "p")+warnings("shop.a,shop.b", "p") > 0 {
		t.Error("warned before the connector has a position")
	}
	f.applies(offsets.Session{Connector: "shop", ID: 1, Node: "n1"})
	f.applies(offsets.Reset{Connector: "shop", Session: 1, Offset: offsets.Offset{N: 1, Position: event.Position{Flavor: event.MySQL, File: "f.1", Offset: 4}}})
	if warnings("shop.a,shop.b", "new") > 0 {
		t.Error("warned of an unchanged list")
	}
	if n := warnings("shop.*", "new"); n != 1 {
		t.Errorf("got %d warnings for a changed list, want 1", n)
	}
}

// A connector that has not started since finalize needs the topic names before the first edit.
func TestEdit_NotesUnrecordedConfig(t *testing.T) {
	for _, via := range []string{"file", "REST"} {
		node, dir := singleNode(t), t.TempDir()
		edit := func(prefix string) (noted string) {
			t.Helper()
			props := shopWith(property.Map{"topic.prefix": prefix})
			var err error
			if via == "file" {
				s := submission{registry: node, dataDir: dir, log: zap.NewNop()}
				_, err = submitAndWait(t.Context(), s, []configfile.Connector{{Name: "paused", Config: props}})
			} else {
				var revision uint64
				node.Read(func(s *offsets.State) { revision = s.Revision("paused") })
				err = connectWorker{Admin: Admin{node}, node: node, log: zap.NewNop()}.Configure(t.Context(), "paused", props, revision, offsets.Paused)
			}
			if err != nil {
				t.Fatal(err)
			}
			node.Read(func(s *offsets.State) { noted = note.PreviousConfig.Get(s.Marks("paused")) })
			return noted
		}
		if first, second, third := edit("first"), edit("second"), edit("third"); first != "" || !strings.Contains(second, "first") || third != second {
			t.Errorf("%s: the notes are %q, %q and %q; want none, and then the first prefix twice", via, first, second, third)
		}
	}
}

func TestAddedTables_InvalidConfigIsBadRequest(t *testing.T) {
	change := configChange{name: "shop", props: property.Map{"table.include.list": "(", "topic.prefix": "p"}}
	change.stored.Position = event.Position{Flavor: event.MySQL, File: "f.1", Offset: 4}
	_, _, added := change.addedTables(t.Context())
	_, _, moved := change.movedTables(t.Context())
	for _, err := range []error{added, moved} {
		if p, ok := errors.AsType[*connect.Problem](err); !ok || p.Code != 400 {
			t.Errorf("got %v, want HTTP 400", err)
		}
	}
}
