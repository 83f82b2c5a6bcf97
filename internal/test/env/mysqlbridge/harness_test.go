package mysqlbridge_test

import (
	"context"
	"database/sql"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/base/dial"
	"cdcd/internal/test/env/mysqlbridge"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/simnet"
	"cdcd/schema"
	"cdcd/source"
)

// bubble holds the settings of one test.
type bubble struct {
	t       *testing.T
	pool    *mysqlbridge.Pool
	options mysqlsim.Options
	network simnet.Network
}

func (b *bubble) context() context.Context { return dial.With(b.t.Context(), b.network.Host().Dial) }

func (b *bubble) check(err error) {
	b.t.Helper()
	if err != nil {
		b.t.Fatal(err)
	}
}

// expect compares the printed forms of two values.
func (b *bubble) expect(what string, got, want any) {
	b.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		b.t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// run returns the values that the statements select, separated by spaces.
func (b *bubble) run(q source.Querier, statements ...string) string {
	b.t.Helper()
	var values []string
	for _, statement := range statements {
		rows, err := q.Query(b.context(), statement)
		b.check(err)
		for _, row := range rows {
			for _, value := range row {
				values = append(values, value.String)
			}
		}
	}
	return strings.Join(values, " ")
}

type server struct {
	*mysqlbridge.Server
	*bubble
	config source.Config
}

func (b *bubble) startEmpty() server {
	b.options.ServerID++
	b.options.OnError = func(err error) { b.t.Error(err) }
	config := source.Config{Host: "127.0.0.1", Port: uint16(b.options.ServerID), User: "root", TLS: source.TLS{Mode: source.TLSPreferred}}
	l, err := b.network.Listen("tcp", config.Address())
	b.check(err)
	s := server{b.pool.Start(l, b.options), b, config}
	b.t.Cleanup(s.Close)
	return s
}

// start returns a server whose table d.t contains the row 1.
func (b *bubble) start() server {
	s := b.startEmpty()
	s.exec("CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY, v TEXT)", insert(1))
	return s
}

func insert(id int) string { return fmt.Sprintf("INSERT INTO d.t (id) VALUES (%d)", id) }

const selectIDs = "SELECT id FROM d.t ORDER BY id"

// exec is like run, in a temporary session.
func (s server) exec(statements ...string) string {
	s.t.Helper()
	session := s.Session()
	defer session.Close()
	return s.run(session, statements...)
}

// begin returns a session that has run a statement in an open transaction.
func (s server) begin(statement string) *mysqlbridge.Session {
	session := s.Session()
	s.run(session, "BEGIN", statement)
	return session
}

func (s server) dial() *source.Server {
	conn, err := source.Dial(s.context(), s.config)
	s.check(err)
	return conn
}

func (s server) inspect() source.ServerInfo {
	info, err := s.dial().Inspect(s.context())
	s.check(err)
	return info
}

// replicaStatus returns a column of SHOW REPLICA STATUS by its MySQL name.
func (s server) replicaStatus(column string) sql.NullString {
	rows, err := s.dial().QueryNamed(s.context(), "SHOW REPLICA STATUS")
	s.check(err)
	if s.options.Flavor == event.MariaDB {
		column = strings.ReplaceAll(column, "Source", "Master")
	}
	return rows[0][column]
}

func (s server) binlogConfig() binlog.Config { return s.dial().BinlogConfig(s.config, s.inspect()) }

// stream collects the items of a tailer. Call synctest.Wait before reading its fields.
type stream struct {
	micros      []int64 // the time of each rows event
	heartbeats  int
	disconnects int
	err         error
}

func (s server) tail(start event.Position) *stream {
	out, config, tables := &stream{}, s.binlogConfig(), schema.New()
	s.check(schema.Load(s.context(), s.dial(), tables))
	config.ServerID, config.Start, config.Tables = 100+uint32(config.Port), start, tables
	config.Capture = func(schema.ID) bool { return true }
	config.Health = func(error) { out.disconnects++ }
	go func() { out.err = out.read(s.context(), config) }()
	synctest.Wait()
	return out
}

func (s *stream) read(ctx context.Context, config binlog.Config) error {
	tailer, err := binlog.Open(ctx, config)
	if err != nil {
		return err
	}
	defer tailer.Close()
	for err == nil {
		var item event.Item
		switch item, err = tailer.Next(ctx); item := any(item).(type) {
		case *event.Rows:
			s.micros = append(s.micros, item.Meta.Micros)
		case event.Heartbeat:
			s.heartbeats++
		}
	}
	return err
}
