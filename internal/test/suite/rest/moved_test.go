package rest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
)

// moved has a connector forget its position, and go on from what was answered of it before:
// what was changed meanwhile arrives, and each row once.
func (b *bench) moved(t *testing.T) {
	p := &player{bench: b, t: t, names: b.names}
	do := func(method, path string, body any) any {
		t.Helper()
		var s step
		s.Request.Method, s.Request.Path = method, "/connectors/moved"+path
		if body != nil {
			text := compact(body)
			s.Request.Body, s.Request.Headers = &text, map[string]string{"Content-Type": "application/json"}
		}
		r, raw := p.ask(s)
		if r.Status/100 != 2 {
			t.Fatalf("%s %s: %d %v", method, path, r.Status, raw)
		}
		return raw
	}
	insert := func(id int) { b.mysql.Exec(t, fmt.Sprintf("INSERT INTO rest_moved.t VALUES (%d)", id)) }
	b.mysql.Exec(t, "CREATE DATABASE rest_moved", "CREATE TABLE rest_moved.t (id INT PRIMARY KEY)")
	insert(1)
	do(http.MethodPut, "/config", map[string]any{
		"connector.class": "MySql", "database.hostname": b.mysql.Host, "database.port": b.mysql.Port, "database.user": b.mysql.User, "database.password": b.mysql.Password,
		"database.server.id": 7711, "topic.prefix": "moved", "database.include.list": "rest_moved",
	})
	tail, seen := b.kafka.Tail("moved.rest_moved.t"), map[int]int{}
	arrive := func(ids ...int) {
		t.Helper()
		daemontest.Until(t, 30*time.Second, fmt.Sprint("rows ", ids, " are there"), b.d.Done(), func() bool {
			records, _ := tail.Next(t.Context()) // the topic comes with its first record
			for _, r := range records {
				var event struct {
					Payload struct{ After struct{ ID int } }
				}
				if err := json.Unmarshal(r.Value, &event); err != nil {
					t.Error(err)
				}
				seen[event.Payload.After.ID]++
			}
			return !slices.ContainsFunc(ids, func(id int) bool { return seen[id] == 0 })
		})
	}
	arrive(1)
	insert(2)
	arrive(2)
	do(http.MethodPut, "/stop", nil)
	before := do(http.MethodGet, "/offsets", nil)
	insert(3)
	do(http.MethodDelete, "/offsets", nil)
	if now := do(http.MethodGet, "/offsets", nil); at(now, "/offsets/0") != nil {
		t.Errorf("a position that was deleted is there: %v", now)
	}
	do(http.MethodPatch, "/offsets", before)
	do(http.MethodPut, "/resume", nil)
	arrive(3)
	if want := map[int]int{1: 1, 2: 1, 3: 1}; !maps.Equal(seen, want) {
		t.Errorf("records by id: %v, not %v; the position was %v", seen, want, before)
	}
}
