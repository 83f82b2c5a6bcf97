package cdcd_test

import (
	"cmp"
	"context"
	"database/sql"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	_ "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/lib/pq"
	_ "github.com/mattn/go-sqlite3"

	cdcd "cdcd/clients/go"
)

// runner runs the steps of a scenario. Results have the types of parsed JSON.
type runner struct {
	scenario scenario
	decoder  cdcd.Decoder
	dialect  cdcd.Dialect
	db       *sql.DB
	pgx      *pgxpool.Pool // nil unless the scenario's driver is pgx
	tables   map[string]*cdcd.Table
	resolver *cdcd.Resolver
	objects  map[string]*string // the content of the mock S3 store
}

func newRunner(t *testing.T, s scenario, decoder cdcd.Decoder) *runner {
	t.Helper()
	r := &runner{scenario: s, decoder: decoder, resolver: cdcd.NewResolver(1, nil)}
	var err error
	a := s.Server
	switch s.Dialect {
	case "mysql":
		r.dialect = cdcd.MySQL
		r.db, err = sql.Open("mysql", fmt.Sprintf("%s:%s@tcp(%s:%d)/%s", a.User, a.Password, a.Host, a.Port, a.Database))
	case "postgres":
		r.dialect = cdcd.Postgres
		address := fmt.Sprintf("host=%s port=%d user=%s dbname=%s sslmode=disable", a.Host, a.Port, a.User, a.Database)
		if s.Driver == "pgx" {
			r.pgx, err = pgxpool.New(t.Context(), address)
			check(t, err)
			t.Cleanup(r.pgx.Close)
		}
		r.db, err = sql.Open("postgres", address)
	default:
		r.dialect = cdcd.SQLite
		r.db, err = sql.Open("sqlite3", t.TempDir()+"/test.db?_busy_timeout=60000&_sync=OFF")
	}
	check(t, err)
	t.Cleanup(func() { r.db.Close() })
	r.newTables()
	return r
}

func (r *runner) newTables() {
	r.tables = map[string]*cdcd.Table{}
	for topic, t := range r.scenario.Tables {
		table := cdcd.NewTable(r.dialect, t.Name, t.Key, t.Columns)
		for _, c := range t.Mapped {
			convert := conversions[c.As]
			if c.Double {
				convert = double
			}
			table = table.WithColumn(c.Name, c.Source, convert)
		}
		if t.Schema != "" {
			table = table.WithSchema(t.Schema)
		}
		r.tables[topic] = table
	}
}

var conversions = map[string]func(any) (any, error){
	"bytes":   func(v any) (any, error) { return base64.StdEncoding.DecodeString(fmt.Sprint(v)) },
	"float32": func(v any) (any, error) { return strconv.ParseFloat(fmt.Sprint(v), 32) },
	"float64": func(v any) (any, error) { return strconv.ParseFloat(fmt.Sprint(v), 64) },
}

func double(value any) (any, error) {
	if n, ok := value.(int64); ok {
		return 2 * n, nil
	}
	return nil, errors.New("not an integer")
}

func (r *runner) run(ctx context.Context, s step) (any, error) {
	switch s.Do {
	case "decode":
		return r.decode(ctx, s)
	case "assemble":
		return r.assemble(ctx, s)
	case "resolver", "resolve", "forget", "expire", "offsets":
		return r.runResolver(ctx, s)
	case "consume":
		return nil, r.consume(ctx, s)
	}
	if r.pgx != nil && s.Do != "query" && s.Do != "race" {
		return r.runWithPgx(ctx, s)
	}
	tx, err := r.db.BeginTx(ctx, nil)
	if err != nil {
		return nil, err
	}
	defer tx.Rollback()
	if s.Do == "race" {
		return r.race(ctx, tx, s)
	}
	got, err := r.inTransaction(ctx, tx, s)
	if (err != nil && !s.Commit) || s.Rollback {
		return got, err
	}
	return got, errors.Join(err, tx.Commit())
}

func (r *runner) runWithPgx(ctx context.Context, s step) (got any, err error) {
	native, err := r.pgx.Begin(ctx)
	if err != nil {
		return nil, err
	}
	err = cdcd.WithPgx(ctx, native, func(tx *sql.Tx) (err error) {
		got, err = r.inTransaction(ctx, tx, s)
		return err
	})
	if (err != nil && !s.Commit) || s.Rollback {
		return got, errors.Join(err, native.Rollback(ctx))
	}
	return got, errors.Join(err, native.Commit(ctx))
}

func (r *runner) inTransaction(ctx context.Context, tx *sql.Tx, s step) (any, error) {
	for _, statement := range s.SQL {
		if _, err := tx.Exec(statement); err != nil {
			return nil, err
		}
	}
	switch s.Do {
	case "install":
		var err error
		for _, table := range r.tables {
			err = errors.Join(err, table.Install(ctx, tx))
		}
		return nil, err
	case "apply":
		return r.write(ctx, tx, s.Record)
	case "batch":
		return r.batch(ctx, tx, s)
	case "stale":
		n, err := r.tables[s.Topic].DeleteStale(ctx, tx, s.Revision)
		return float64(n), err
	case "purge":
		n, err := r.tables[s.Topic].Purge(ctx, tx, time.Duration(s.Seconds)*time.Second)
		return float64(n), err
	case "switch":
		return r.tables[s.Topic].SwitchStream(ctx, tx, s.Stream)
	case "query":
		return query(tx, s.Query)
	}
	return nil, fmt.Errorf("unknown step %s", s.Do)
}

// event sets only the field Change, unless the scenario is for a contract.
func (r *runner) event(ctx context.Context, rec cdcd.Record) (cdcd.Event, error) {
	if r.scenario.Contract {
		return r.decoder.Event(ctx, rec)
	}
	c, err := r.decoder.Change(ctx, rec)
	return cdcd.Event{Change: c}, err
}

func (r *runner) change(ctx context.Context, rec cdcd.Record) (cdcd.Change, error) {
	e, err := r.event(ctx, rec)
	return e.Change, err
}

func (r *runner) write(ctx context.Context, tx *sql.Tx, rec record) (bool, error) {
	c, err := r.change(ctx, rec.kafka())
	if err != nil {
		return false, err
	}
	applied, err := r.tables[rec.Topic].Apply(ctx, tx, c)
	if applied && rec.Then != "" {
		_, err = tx.Exec(rec.Then)
	}
	return applied, err
}

func (r *runner) batch(ctx context.Context, tx *sql.Tx, s step) (any, error) {
	records, err := r.resolveAll(ctx, s.Records)
	if err != nil {
		return nil, err
	}
	changes := make([]cdcd.Change, len(records))
	for i, rec := range records {
		if changes[i], err = r.change(ctx, rec); err != nil {
			return nil, err
		}
	}
	applied, err := r.tables[cmp.Or(s.Topic, "t")].ApplyAll(ctx, tx, changes)
	if s.Want == nil {
		return nil, err
	}
	return untyped(applied), err
}

func untyped[T any](items []T) []any {
	list := []any{}
	for _, item := range items {
		list = append(list, item)
	}
	return list
}

func (r *runner) race(ctx context.Context, tx *sql.Tx, s step) (got any, err error) {
	if _, err := r.write(ctx, tx, s.First); err != nil {
		return nil, err
	}
	var second sync.WaitGroup
	second.Go(func() { got, err = r.run(ctx, step{Do: "apply", Record: s.Record}) })
	time.Sleep(100 * time.Millisecond) //nolint:forbidigo // how long the lock is held; the result is the same in either order
	commitErr := tx.Commit()
	second.Wait()
	return got, errors.Join(err, commitErr)
}

func (r *runner) consume(ctx context.Context, s step) error {
	r.newTables()
	errs := make([]error, len(s.Consumers))
	var consumers sync.WaitGroup
	for i, records := range s.Consumers {
		consumers.Go(func() {
			for _, rec := range records {
				if _, errs[i] = r.run(ctx, step{Do: "apply", Record: rec}); errs[i] != nil {
					return
				}
			}
		})
	}
	consumers.Wait()
	return errors.Join(errs...)
}

func query(tx *sql.Tx, statement string) (any, error) {
	rows, err := tx.Query(statement)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	columns, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	var lines []string
	for rows.Next() {
		values, targets := make([]string, len(columns)), make([]any, len(columns))
		for i := range values {
			targets[i] = &values[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		lines = append(lines, strings.Join(values, "|"))
	}
	return sorted(lines), rows.Err()
}

func sorted(lines []string) []any { return untyped(slices.Sorted(slices.Values(lines))) }

func (r *runner) decode(ctx context.Context, s step) (any, error) {
	e, err := r.event(ctx, s.Record.kafka())
	c, headers, got := e.Change, cdcd.Row{}, cdcd.Row{}
	for name, value := range c.Context {
		headers[name] = value
	}
	all := cdcd.Row{
		"op": string(c.Op), "key": c.Key, "before": c.Before, "after": c.After, "source": c.Source,
		"revision": c.Revision, "stream": c.Stream, "transaction": c.Transaction, "seq": c.Seq, "context": headers,
		"unavailable": untyped(c.Unavailable), "type": e.Type, "time": e.Time,
	}
	want, _ := s.Want.(cdcd.Row)
	for name := range want {
		got[name] = describe(all[name])
	}
	return got, err
}

func describe(value any) any {
	switch v := value.(type) {
	case cdcd.Row:
		if v == nil {
			return nil
		}
		for name := range v {
			v[name] = describe(v[name])
		}
	case []any:
		for i := range v {
			v[i] = describe(v[i])
		}
	case []byte:
		return fmt.Sprintf("bytes:%x", v)
	case json.Number:
		return "decimal:" + string(v)
	case float64:
		return fmt.Sprintf("float:%x", math.Float64bits(v))
	case int64:
		return fmt.Sprint("int:", v)
	}
	return value
}

func (r *runner) assemble(ctx context.Context, s step) (any, error) {
	a := cdcd.NewAssembler(s.Limit, s.Only...)
	var done []cdcd.Transaction
	records, err := r.resolveAll(ctx, s.Records)
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		ready, err := r.add(ctx, a, rec)
		if err != nil {
			return nil, err
		}
		done = append(done, ready...)
	}
	done = append(done, a.Expire(time.Hour)...)
	var lines []string
	for p, offset := range a.HeldOffsets() {
		lines = append(lines, fmt.Sprintf("held %s[%d]@%d", p.Topic, p.Partition, offset))
	}
	for _, t := range append(done, a.Expire(0)...) {
		words := []string{"incomplete", t.ID + ":"}
		if t.Complete {
			words[0] = "complete"
		}
		for _, c := range t.Changes {
			words = append(words, fmt.Sprintf("%s%d", c.Op, c.Revision))
		}
		lines = append(lines, strings.Join(words, " "))
	}
	return sorted(lines), nil
}

func (r *runner) add(ctx context.Context, a *cdcd.Assembler, rec cdcd.Record) ([]cdcd.Transaction, error) {
	if strings.HasSuffix(rec.Topic, "transaction") {
		b, err := r.decoder.Boundary(ctx, rec)
		return a.AddBoundary(b), err
	}
	c, err := r.change(ctx, rec)
	if err != nil {
		return nil, err
	}
	return a.AddChange(c)
}
