package connector

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
	"cdcd/source"
)

// What no server can help with ends the connector with the command that does.
func TestDefine_NobodyAsked(t *testing.T) {
	id := schema.ID{Database: "d", Name: "t"}
	rows := &binlog.SchemaError{Group: "g:7", Table: id, Map: &schema.TableMap{}, Err: schema.ErrMismatch}
	f := func(what string, c *session, err error, parts ...string) {
		t.Helper()
		result, got := c.reader.recoverDefinition(t.Context(), "", fmt.Errorf("binlog f.1:4: %w", err))
		if !errors.Is(got, err) || result.restarts() {
			t.Errorf("%s: %v", what, got)
		}
		for _, p := range parts {
			if !strings.Contains(problem.Explain(got, "shop").Error(), p) {
				t.Errorf("%s: %q is not in %v", what, p, got)
			}
		}
		if len(parts) == 0 && got.Error() != "binlog f.1:4: "+err.Error() {
			t.Errorf("%s: %v", what, got)
		}
	}
	plain := func() *session { return testSession(config.Config{Name: "shop"}, Deps{}) }
	f("another error", plain(), source.ErrTimeout)
	f("rows as text", plain(), &binlog.SchemaError{Group: "g:7", Err: schema.ErrRows})
	f("a statement", plain(), &binlog.SchemaError{Group: "g:7", Err: schema.ErrDDL},
		"binlog f.1:4", "Cannot determine which tables", "cdcd schema set shop --table DB.TABLE --from g:7 --file definition.sql")
	given := plain()
	given.memory.recovered = []*schema.Table{{ID: id, From: "g:7"}}
	f("given already", given, rows, "definition was already read from the server for transaction g:7 and later")
	f("cdcd tail", testSession(config.Config{}, Deps{Earliest: true}), rows)
}

// unreadIn reads a database from a position on, and returns where a table is met
// that is not known.
func unreadIn(t *testing.T, cfg config.Config, from source.ServerInfo, database string) *binlog.SchemaError {
	t.Helper()
	nothing := schema.New(schema.WithFilter(func(schema.ID) bool { return false }))
	tail, err := binlog.Open(t.Context(), binlog.Config{
		Flavor: cfg.Flavor, Host: cfg.Host, Port: cfg.Port, User: cfg.User, Password: cfg.Password.Reveal(), ServerID: cfg.ServerID,
		Start: from.Position, Server: from.ServerID, Tables: nothing, Capture: func(id schema.ID) bool { return id.Database == database },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = tail.Close() }()
	for {
		_, err := tail.Next(t.Context())
		if u, ok := errors.AsType[*binlog.SchemaError](err); ok {
			return u
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// A definition that the server has now is taken for rows that it is proven for: by
// their full metadata, or by the binlog after them.
func TestProve(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, metadata := range []string{"MINIMAL", "FULL"} {
		t.Run(metadata, func(t *testing.T) {
			server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--binlog-row-metadata="+metadata))
			full := metadata == "FULL"
			const no = ""
			shape := "the definition cannot be verified without binlog_row_metadata=FULL"
			if full {
				shape = no
			}
			testProof(t, server, "nothing behind", no)
			testProof(t, server, "rows and other tables behind", no,
				"INSERT INTO t VALUES (2,'b')", "CREATE TABLE u (id INT)", "ALTER TABLE u ADD x INT", "CREATE VIEW v AS SELECT * FROM t", "TRUNCATE t")
			testProof(t, server, "same shape behind", shape, "ALTER TABLE t COMMENT 'x'")
			testProof(t, server, "default of the database behind", shape, "ALTER DATABASE CHARACTER SET latin1")
			testProof(t, server, "another shape behind", "the rows do not match", "ALTER TABLE t ADD x INT")
			renamed := "the name in the binlog is s"
			if !full {
				renamed = "ALTER TABLE"
			}
			testProof(t, server, "renamed column behind", renamed, "ALTER TABLE t RENAME COLUMN s TO r")
			testProof(t, server, "gone", "doesn't exist", "DROP TABLE t")
			testProof(t, server, "gone with its database", "Unknown database",
				"SET @s = CONCAT('DROP DATABASE ', DATABASE())", "PREPARE s FROM @s", "EXECUTE s")
		})
	}
}

// testProof inserts into a table and runs statements after that; the doubt about
// the table holds the given text, or there is none.
func testProof(t *testing.T, server *mysqltest.Server, what, doubt string, behind ...string) {
	t.Helper()
	name := server.Database(t)
	cfg := serverConfig(server)
	srv := open(t, cfg)
	from, err := srv.Inspect(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	server.Exec(t, append([]string{"USE " + name, "CREATE TABLE t (id INT PRIMARY KEY, s VARCHAR(20))", "INSERT INTO t VALUES (1,'a')"}, behind...)...)
	u := unreadIn(t, cfg, from, name)
	got, why, err := testSession(cfg, Deps{}).reader.verifyDefinition(t.Context(), "", u)
	switch {
	case err != nil:
		t.Errorf("%s: %v", what, err)
	case doubt == "" && (why != nil || got == nil || len(got.Columns) != 2):
		t.Errorf("%s: %v, %v", what, got, why)
	case doubt != "" && (why == nil || !strings.Contains(why.Error(), doubt)):
		t.Errorf("%s: %v, want %s", what, why, doubt)
	}
}
