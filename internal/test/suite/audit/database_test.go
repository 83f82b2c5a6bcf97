package audit

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/go-sql-driver/mysql"

	"cdcd/internal/test/env/fetch"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/sqlgen"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/suite/audit/oracle"
	"cdcd/internal/test/suite/audit/scenario"
)

// The connector's account.
const user, password = "cdcd", "audit"

// database is a server with the audit's sessions.
type database struct {
	*mysqltest.Server

	t                        *testing.T
	reader, writer, unlogged *sql.Conn
}

func startDatabase(t *testing.T, s scenario.Settings) *database {
	t.Helper()
	server := mysqltest.Start(t, s.Server, mysqltest.Flags("--default-time-zone="+s.TimeZone, "--binlog-row-metadata="+s.Metadata,
		"--sql-mode=", "--innodb-flush-method=nosync", "--sync-binlog=0", "--innodb-doublewrite=0", "--innodb-stats-persistent=OFF"))
	server.Exec(t, "CREATE USER "+user+" IDENTIFIED BY '"+password+"'", "GRANT SELECT, RELOAD, LOCK TABLES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO "+user)
	pool := server.DB(t)
	connect := func() *sql.Conn {
		conn, err := pool.Conn(t.Context())
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
	d := &database{server, t, connect(), connect(), connect()}
	must(t, d.exec(d.unlogged, "SET sql_log_bin = 0"))
	return d
}

// exec returns the server's refusal, if any. Random DDL can crash a server, which ends the run without a result.
func (d *database) exec(conn *sql.Conn, statements string) error {
	ctx, cancel := context.WithTimeout(d.t.Context(), wait.Timeout)
	defer cancel()
	_, err := conn.ExecContext(ctx, statements)
	must(d.t, ctx.Err())
	if _, refused := errors.AsType[*mysql.MySQLError](err); err != nil && !refused {
		d.t.Skipf("the server has crashed: %v: %s", err, statements)
	}
	return err
}

// apply runs a step with the verb Session or SQL in a database.
func (d *database) apply(conn *sql.Conn, name string, step scenario.Step) error {
	if step.Verb == scenario.SQL {
		return d.exec(conn, strings.ReplaceAll(step.Text, scenario.Database, name))
	}
	const defaults = "sql_mode='', time_zone=DEFAULT, binlog_row_image=FULL, foreign_key_checks=1, character_set_client=utf8mb4," +
		" collation_server=DEFAULT, explicit_defaults_for_timestamp=ON /*!80030 , sql_generate_invisible_primary_key=OFF */, "
	must(d.t, d.exec(conn, "USE "+name+"; SET "+strings.TrimSuffix(defaults+step.Text, ", ")))
	return nil
}

func (d *database) inspect(name string) *sqlgen.State {
	state, err := sqlgen.Inspect(d.t.Context(), d.reader, name)
	must(d.t, err)
	return state
}

// readTables fails if the server cannot compute a virtual column.
func (d *database) readTables(state *sqlgen.State) (tables []*oracle.Table, _ error) {
	for _, t := range state.Tables {
		rows, err := oracle.Select(d.t.Context(), d.reader, t)
		if err != nil {
			return nil, err
		}
		portable := *t
		portable.DB = scenario.Database
		tables = append(tables, &oracle.Table{Table: &portable, Rows: rows})
	}
	return tables, nil
}

func (d *database) showCreate(name, table string) string {
	rows, err := mysqltest.Query(d.t.Context(), d.reader, "SHOW CREATE TABLE "+name+"."+sqlgen.Quote(table))
	must(d.t, err)
	return rows[0][1].String
}

// rehearse runs steps on a copy of a table, outside the binlog. It returns nil if one fails.
func (d *database) rehearse(name string, t *oracle.Table, steps []scenario.Step) []*oracle.Table {
	const stage = "rehearsal"
	must(d.t, d.exec(d.unlogged, "CREATE DATABASE "+stage))
	defer func() { // a strict sql_mode can reject a zero date in a definition
		must(d.t, d.exec(d.unlogged, "SET sql_mode=''; DROP TEMPORARY TABLE IF EXISTS dumped; DROP DATABASE "+stage))
	}()
	var columns []string
	for _, c := range slices.DeleteFunc(slices.Clone(t.Columns), sqlgen.Column.IsGenerated) {
		columns = append(columns, sqlgen.Quote(c.Name))
	}
	const copyTable = "CREATE TABLE %[1]s LIKE %[2]s.%[1]s; INSERT %[1]s (%[3]s) SELECT %[3]s FROM %[2]s.%[1]s"
	for _, step := range append([]scenario.Step{
		scenario.Session.With("sql_mode='ALLOW_INVALID_DATES,NO_AUTO_VALUE_ON_ZERO'"),
		scenario.SQL.With(fmt.Sprintf(copyTable, sqlgen.Quote(t.Name), name, strings.Join(columns, ", "))),
	}, steps...) {
		if d.apply(d.unlogged, stage, step) != nil {
			return nil
		}
	}
	tables, _ := d.readTables(d.inspect(stage)) // an unreadable table counts as a refusal
	return tables
}

// alterWithPercona returns an error if the tool refuses the change.
func (d *database) alterWithPercona(name, table, clauses string) error {
	ctx, cancel := context.WithTimeout(d.t.Context(), wait.Timeout)
	defer cancel()
	return exec.CommandContext(ctx, fetch.Command(d.t, "pt-online-schema-change"),
		"--execute", "--no-version-check", "--recursion-method=none", "--no-check-alter", "--no-check-unique-key-change", "--charset=utf8mb4",
		"--alter-foreign-keys-method=rebuild_constraints", "--alter", strings.ReplaceAll(clauses, scenario.Database, name),
		fmt.Sprintf("h=%s,P=%d,u=%s,p=%s,D=%s,t=%s", d.Host, d.Port, d.User, d.Password, name, table)).Run()
}
