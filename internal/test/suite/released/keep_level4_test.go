package released_test

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// keepMarks records a single node whose connectors store the commands and fields of level 4. Both
// the raft snapshot and the log contain marks.
func keepMarks(t *testing.T) {
	t.Helper()
	server := mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own()) // 9.7 logs cascades, so they set no mark
	fill(t, server)
	server.Exec(t, "ALTER TABLE shop.altered ADD flag TINYINT NOT NULL", "INSERT INTO shop.altered VALUES (1, 2)", // 2 is not a boolean
		"CREATE TABLE shop.cards (id INT PRIMARY KEY, account INT, FOREIGN KEY (account) REFERENCES shop.accounts (id) ON DELETE CASCADE)",
		"INSERT INTO shop.accounts VALUES (1, 'Ada'), (2, 'Bob')", "INSERT INTO shop.cards VALUES (1, 1)",
		"INSERT INTO shop.bulk SELECT id, note FROM shop.orders LIMIT 20")
	s, all := rig(t, kafkatest.Fake(t)), map[string]capture{
		"marked": {server, map[string]string{"table.include.list": "shop.accounts,shop.cards,shop.bulk", "snapshot.mode": "initial"}},
		"repairs": {server, map[string]string{
			"table.include.list": "shop.accounts,shop.bulk", "snapshot.mode": "initial", "cdcd.repair.mode": "auto", "cdcd.topic.compaction": "true",
		}},
		"letters": {server, map[string]string{
			"table.include.list": "shop.altered", "snapshot.mode": "initial", "cdcd.dead.letter.topic": "dead-letters",
			"cdcd.contracts": idContract("altered.v1", "shop.altered", ", {name: flag, type: boolean}"),
		}},
		"suspended": {server, throttled(map[string]string{"table.include.list": "shop.archive"})},
	}
	omitted := map[string]capture{"omitted": {server, throttled(map[string]string{
		"table.include.list": "shop.orders", "snapshot.mode": "initial", "skipped.operations": "d",
	})}}
	streaming := slices.Collect(maps.Keys(all))
	both := maps.Clone(all)
	maps.Copy(both, omitted)
	s.gtids = server
	s.prepare(recording(), both)
	s.add(all)
	s.d.Start()
	s.awaitStreaming(streaming)
	server.Exec(t, "DELETE FROM shop.accounts WHERE id = 1", "ALTER TABLE shop.accounts DROP owner, ADD balance INT NOT NULL")
	s.d.AwaitMarks("marked", "accounts values", "cards cascade")
	s.expireHistory(streaming)
	s.d.Stop()
	s.command("cluster", "recover", "--yes")
	s.d.Start()
	s.awaitStreaming(streaming)
	server.Exec(t, "TRUNCATE shop.bulk")
	s.post("suspended", `{"id": "cdcd.request.1", "type": "execute-snapshot", "data": {"data-collections": ["shop.archive"]}}`)
	s.awaitState("suspended", func(st event.State) bool { return st.Signals != nil && len(st.Signals.Tables) > 0 })
	server.Exec(t, "RENAME TABLE shop.archive TO shop.archive_old")
	s.awaitState("suspended", func(st event.State) bool { return len(st.Signals.Suspended) > 0 })
	s.d.Until(3*time.Minute, "one repair has ended, and one waits for approval", func() bool {
		list := s.request(http.MethodGet, "/connectors/repairs/verifications", nil)
		return strings.Contains(list, `"wait"`) && strings.Contains(list, `:"repaired"`)
	})
	s.d.Logs("pruned the schema history")
	s.ways["omitted"].Delay(100 * time.Millisecond)
	s.add(omitted)
	s.command("connectors", "apply", s.d.Dir+"/connectors.d/omitted.json")
	s.awaitState("omitted", func(st event.State) bool {
		server.Exec(t, "UPDATE shop.orders SET note = RAND() WHERE id = 1") // a view omits the rows that change while it opens
		return st.Snapshot != nil && slices.ContainsFunc(st.Snapshot.Views, func(v event.View) bool { return v.Drops != "" })
	})
	s.d.Stop()
	keep(t, s.kafka, []*daemontest.Daemon{s.d}, slices.Collect(maps.Keys(both)))
}

// expireHistory makes the connectors prune their schema histories at the next start.
func (s *stages) expireHistory(connectors []string) {
	s.t.Helper()
	for i := range 50 {
		s.gtids.Exec(s.t, fmt.Sprintf("CREATE TABLE shop.scratch_%d (id INT); DROP TABLE shop.scratch_%[1]d", i))
	}
	s.gtids.Exec(s.t, "FLUSH BINARY LOGS")
	for _, name := range connectors {
		s.request(http.MethodPost, "/connectors/"+name+"/barrier", map[string]bool{"wait": true})
	}
	s.d.Until(20*time.Second, "the server has purged its binlog", func() bool {
		files, err := s.gtids.Binlogs()
		if len(files) > 1 {
			s.gtids.Exec(s.t, "PURGE BINARY LOGS TO '"+files[len(files)-1]+"'")
		}
		return err == nil && len(files) == 1
	})
}
