package connector

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/incremental"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/source"
)

// TestOdd: what somebody has set for all sessions of a server changes nothing of what a
// connector answers for: copies of each kind, the stream, and the heartbeat's statement.
func TestOdd(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, v, mysqltest.Flags("--loose-skip-character-set-client-handshake"))
			usual := sessionVariables(t, server)
			cut := func() {
				if server.Flavor == mysqltest.MySQL && v != mysqltest.MySQL56 { // which has no JSON
					testCutDocument(t, server)
				}
			}
			cut()
			server.MakeOdd(t)
			cut() // where the server tells of no warning
			const isolation = "transaction_isolation"
			inherits := map[string][]string{ // a view begins with its isolation
				"plain": {"max_sort_length", "time_zone", isolation}, "user's": {"max_sort_length", "sql_mode", "time_zone", isolation},
				"chunk's": nil, "view's": {isolation},
			}
			for name, odd := range sessionVariables(t, server) {
				var differ []string
				for variable, value := range odd {
					if value != usual[name][variable] && !slices.Contains(harmless, variable) {
						differ = append(differ, strings.Replace(variable, "tx_", "transaction_", 1)) // some have both names
					}
				}
				slices.Sort(differ)
				if differ = slices.Compact(differ); !slices.Equal(differ, inherits[name]) {
					t.Errorf("the %s session inherits %v, want %v", name, differ, inherits[name])
				}
			}
			testOddCopies(t, server)
		})
	}
}

// harmless are variables that change nothing of what our statements answer.
var harmless = []string{
	"timestamp", "statement_id", "pseudo_thread_id", "rand_seed1", "rand_seed2", "last_gtid", "gtid_executed", "gtid_binlog_pos", "gtid_binlog_state", "gtid_current_pos",
	// They are of no statement of ours.
	"collation_connection", "default_collation_for_utf8mb4", "default_week_format", "div_precision_increment", "group_concat_max_len", "sql_auto_is_null", "updatable_views_with_limit",
	"foreign_key_checks", "unique_checks", "cte_max_recursion_depth", "explain_format", "end_markers_in_json", "old_mode", "sql_if_exists",
	"standard_compliant_cte", "in_predicate_conversion_threshold",
	// They are what big_selects refuses by, and how warnings are told.
	"max_join_size", "max_error_count", "sql_notes",
	// They cost little.
	"big_tables", "low_priority_updates", "information_schema_stats_expiry",
	"session_track_gtids", "session_track_transaction_info", "session_track_state_change",
	// What they end is tried again.
	"interactive_timeout", "net_read_timeout", "innodb_lock_wait_timeout",
}

// sessionVariables are those of each kind of session.
func sessionVariables(t *testing.T, server *mysqltest.Server) map[string]map[string]string {
	t.Helper()
	cfg := serverConfig(server)
	cfg.Snapshot.Threads = 1
	all := map[string]map[string]string{}
	add := func(name string, s *source.Server, err error) {
		if err != nil {
			t.Fatal(err)
		}
		defer s.Close()
		rows, err := s.Query(t.Context(), "SHOW SESSION VARIABLES")
		if err != nil {
			t.Fatal(err)
		}
		all[name] = map[string]string{}
		for _, row := range rows {
			all[name][row[0].String] = row[1].String
		}
	}
	info, err := open(t, cfg).Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	s, err := source.Dial(t.Context(), cfg.Source())
	add("plain", s, err)
	s, err = source.DialUser(t.Context(), cfg.Source())
	add("user's", s, err)
	s, err = incremental.Dial(t.Context(), cfg.Source(), info)
	add("chunk's", s, err)
	v, err := (&viewOpener{cfg: &cfg}).dialView(t.Context())
	add("view's", v.sessions[0], err)
	return all
}

// testCutDocument: a JSON document that the server gives as an empty text is no null.
func testCutDocument(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	server.Exec(t, "CREATE DATABASE cut", "CREATE TABLE cut.t (id INT PRIMARY KEY, j JSON)", "INSERT INTO cut.t VALUES (1, JSON_ARRAY(REPEAT('x', 100000)))",
		"SET GLOBAL max_allowed_packet = 65536")
	defer server.Exec(t, "SET GLOBAL max_allowed_packet = DEFAULT", "DROP DATABASE cut")
	why, wrote := ends(t, liveConfig(t, server, "cut.t", "snapshot.mode", "initial"))
	if !strings.Contains(why, "cut.t") || !strings.Contains(why, "max_allowed_packet") || wrote != "" {
		t.Errorf("%s, wrote %q", why, wrote)
	}

	// The next rows fill a batch before the server warns. That must abort only a blocking snapshot.
	server.Exec(t, "INSERT INTO cut.t SELECT n, JSON_ARRAY(REPEAT('x', 40000)) FROM (SELECT 2 AS n UNION SELECT 3 UNION SELECT 4) AS numbers")
	l, cfg := newLive(), liveConfig(t, server, "cut.t", "snapshot.mode", "no_data")
	runSnapshotSignal(t, l, cfg, "cut", "blocking")
	if got := l.logged("blocking snapshot aborted"); len(got) != 1 || !strings.Contains(got[0], "max_allowed_packet") {
		t.Errorf("log %v", l.logs.All())
	}
}

// testOddCopies has tables copied at the start, then by signals of both kinds.
func testOddCopies(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	const rows = 300
	g := newGrowing(t, server, "PRIMARY KEY (id)", rows)
	g.cfg = liveConfig(t, server, `grow\..*`, "snapshot.mode", "initial", "signal.data.collection", "grow.signals", "read.only", "false",
		"incremental.snapshot.watermarking.strategy", "insert_delete", "incremental.snapshot.chunk.size", "100", "snapshot.max.threads", "2",
		"heartbeat.interval.ms", "100", "heartbeat.action.query", "UPDATE beats SET n = n + 1", "database.initial.statements", "USE grow")
	own := "CREATE TABLE grow.own (id INT PRIMARY KEY, v INT) WITH SYSTEM VERSIONING"
	if server.Flavor == mysqltest.MySQL {
		own = "CREATE TABLE grow.own (id INT PRIMARY KEY, v INT)"
	}
	makes, err := mysqltest.Query(t.Context(), g.db, "SHOW VARIABLES LIKE 'sql_generate_invisible_primary_key'")
	if err != nil {
		t.Fatal(err)
	}
	if len(makes) > 0 {
		own = "SET sql_generate_invisible_primary_key = 1; CREATE TABLE grow.own (id INT, v INT); SET sql_generate_invisible_primary_key = 0"
	}
	g.exec("ALTER TABLE grow.signals DROP PRIMARY KEY", "CREATE TABLE grow.beats (n INT)", "INSERT INTO grow.beats VALUES (0)",
		"CREATE TABLE grow.keyless (id INT, v INT)", "INSERT INTO grow.keyless SELECT id, v FROM grow.t", own, "INSERT INTO grow.own SELECT id, v FROM grow.t",
		"CREATE TABLE grow.`order` (`key` INT PRIMARY KEY, `select` CHAR(9), `from` TIMESTAMP NULL)", "INSERT INTO grow.`order` VALUES (1, 'a', '2026-01-02 03:04:05')")
	read := func(want map[string]int) func() bool {
		return func() bool { return maps.Equal(g.reads(), want) }
	}
	beat := func() bool {
		var n int
		return g.db.QueryRowContext(t.Context(), "SELECT n FROM grow.beats").Scan(&n) == nil && n > 1
	}
	all := `{"data-collections": ["grow\\.(t|own|order)"], "type": "%s"}`
	g.steps(
		step{func() {}, both(read(map[string]int{"t": rows, "keyless": rows, "own": rows, "order": 1, "beats": 1}), beat)},
		step{
			func() { g.signal("beside", "execute-snapshot", fmt.Sprintf(all, "incremental")) },
			both(read(map[string]int{"t": 2 * rows, "keyless": rows, "own": 2 * rows, "order": 2, "beats": 1}), g.queue(0)),
		},
		step{
			func() { g.signal("alone", "execute-snapshot", fmt.Sprintf(all, "blocking")) },
			read(map[string]int{"t": 3 * rows, "keyless": rows, "own": 3 * rows, "order": 3, "beats": 1}),
		},
	)
	if n := strings.Count(g.live.out.String(), `"after":{"key":1,"select":"a","from":"2026-01-02T03:04:05Z"}`); n != 3 {
		t.Errorf("the row with a time came %d times as it is, want 3", n)
	}
	if len(makes) > 0 && !strings.Contains(g.live.out.String(), `{"my_row_id":1,"id":0,"v":1}`) {
		t.Error("the key that the server made is not in the records")
	}
}

// reads are how many rows of each table were copied.
func (g *growing) reads() map[string]int {
	n := map[string]int{}
	for line := range strings.Lines(g.live.out.String()) {
		if _, source, ok := strings.Cut(line, `"source":{`); ok && strings.Contains(source, `"op":"r"`) {
			_, table, _ := strings.Cut(source, `"table":"`)
			name, _, _ := strings.Cut(table, `"`)
			n[name]++
		}
	}
	return n
}
