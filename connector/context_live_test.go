package connector

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/format"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// headed notes what records are about, and their headers.
type headed struct {
	*stdout.Stdout
	lines []string
}

func (h *headed) Append(ctx context.Context, b *format.Batch) error {
	for i := range b.Records {
		var v struct {
			Op            string
			Before, After struct{ ID int }
			Source        struct{ Table string }
		}
		if b.Value(i) != nil {
			if err := json.Unmarshal(b.Value(i), &v); err != nil {
				return err
			}
		}
		h.lines = append(h.lines, fmt.Sprintf("%s %s %d:%s", v.Source.Table, v.Op, max(v.Before.ID, v.After.ID), headersText(b.Records[i].Headers)))
	}
	return h.Stdout.Append(ctx, b)
}

func headersText(b []byte) (text string) {
	cut := func() []byte {
		size, n := binary.Varint(b)
		part := b[n : n+int(size)]
		b = b[n+int(size):]
		return part
	}
	count, n := binary.Varint(b)
	b = b[n:]
	for range count {
		text += fmt.Sprintf(" %s=%s", cut(), cut())
	}
	return text
}

// TestContext_Live: on real servers each row has the headers of its own statement, and none
// that some value has.
func TestContext_Live(t *testing.T) {
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, version)
			server.Exec(t, "CREATE DATABASE ctx", "CREATE TABLE ctx.orders (id INT PRIMARY KEY, v INT)", "CREATE TABLE ctx.items (id INT PRIMARY KEY, v INT)",
				"CREATE TABLE ctx.notes (id INT PRIMARY KEY, note TEXT CHARACTER SET utf8mb4)", "INSERT INTO ctx.orders VALUES (1, 1) /*requestId='copied'*/")
			cfg := liveConfig(t, server, `ctx\..*`, "cdcd.context.headers", "traceparent, requestId", "skipped.operations", "none",
				"snapshot.mode", "initial", "tombstones.on.delete", "false", "extended.headers.enabled", "false")
			got := contextOf(t, cfg, "notes c 999:", func() { changeWithContext(t, server) })
			if d := cmp.Diff(wantContext, strings.Join(got, "\n")); d != "" {
				t.Error(d)
			}
		})
	}
}

const wantContext = `orders r 1:
orders c 2: traceparent=00-a-01 requestId=A
items c 1: requestId=A2
items c 2: requestId=A2
notes c 1:
orders u 1: requestId=B
orders u 2: requestId=B
items u 1: requestId=B
items u 2: requestId=B
notes c 2: requestId=prepared
notes c 3:
notes c 4: requestId=C
notes c 5:
notes c 6:
notes c 7: requestId=D
notes c 8: requestId=E
notes c 9: requestId=F
notes c 10: requestId=G
notes c 11: requestId=H
orders c 20: requestId=I
notes c 120: requestId=I
items c 30:
items d 30: __debezium.newkey={"id":31} requestId=K
items c 31: __debezium.oldkey={"id":30} requestId=K
items d 31: requestId=L
items t 0: requestId=M
notes c 999:`

func changeWithContext(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	conn, err := server.DB(t).Conn(t.Context())
	if err != nil {
		t.Error(err)
		return
	}
	defer conn.Close()
	do := func(statement string, args ...any) {
		if _, err := conn.ExecContext(t.Context(), statement, args...); err != nil {
			t.Errorf("%s: %v", statement, err)
		}
	}
	do("USE ctx")
	do("BEGIN")
	do("INSERT INTO orders VALUES (2, 1) /*requestId='A',traceparent='00-a-01'*/")
	do("INSERT INTO items VALUES (1, 1), (2, 1) /*requestId='A2'*/")
	do(`INSERT INTO notes VALUES (1, '/*requestId=\'evil\'*/')`)
	do("COMMIT")
	do("/*requestId='B'*/ UPDATE orders, items SET orders.v = 2, items.v = 2 WHERE orders.id = items.id")

	const evil = `\' /*requestId='evil'*/ '`
	do("INSERT INTO notes VALUES (?, ?) /*requestId='prepared'*/", 2, evil)
	do("INSERT INTO notes VALUES (?, ?)", 3, evil)
	do(`INSERT INTO notes VALUES (4, 'it\'s "/*requestId=\'evil\'*/') /*requestId='C'*/`)
	do("SET sql_mode = 'NO_BACKSLASH_ESCAPES'")
	do(`INSERT INTO notes VALUES (5, "\"), (6, " /*requestId='evil'*/ ")`)
	do(`INSERT INTO notes VALUES (7, 'C:\') /*requestId='D'*/`)
	do("SET sql_mode = 'ANSI_QUOTES'")
	do(`INSERT INTO "notes" VALUES (8, 'it''s') /*requestId='E'*/`)
	do("SET sql_mode = DEFAULT, NAMES gbk")
	do("INSERT INTO notes VALUES (9, '\xe4\x5c') /*requestId='F'*/")
	// A backslash in front of such a character escapes its first byte alone.
	do("INSERT INTO notes VALUES (10, HEX(_binary'\\\xe4\x5c' /*x*/')) /*requestId='G'*/")
	do("SET NAMES utf8mb4")
	do("INSERT /*+ MAX_EXECUTION_TIME(1000) */ /*!50000 INTO */ notes VALUES (11, '') /*requestId='H'*/; ")

	do("CREATE TRIGGER tr AFTER INSERT ON orders FOR EACH ROW INSERT INTO notes VALUES (NEW.id + 100, '')")
	do("INSERT INTO orders VALUES (20, 0) /*requestId='I'*/")
	do("CREATE PROCEDURE pr() INSERT INTO items VALUES (30, 0)")
	do("CALL pr() /*requestId='J'*/") // the procedure's statement is logged, not this one
	do("UPDATE items SET id = 31 WHERE id = 30 /*requestId='K'*/")
	do("DELETE FROM items WHERE id = 31 /*requestId='L'*/")
	do("TRUNCATE items /*requestId='M'*/")
	do("INSERT INTO notes VALUES (999, '')")
}

// contextOf runs a connector up to a line, and calls begun when it has begun.
func contextOf(t *testing.T, cfg config.Config, last string, begun func()) []string {
	t.Helper()
	ctx, stop := context.WithTimeout(t.Context(), time.Minute)
	defer stop()
	var changing sync.WaitGroup
	defer changing.Wait()
	out := &headed{}
	c := New(cfg, Deps{Store: NewMemory(event.State{}), Metrics: NewMetrics(cfg.Name, nil), Logger: zap.NewNop(), OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		out.Stdout = stdout.New(io.Discard, stdout.Options{OnCommit: func(s event.State) {
			h.Committed(s)
			if begun != nil && len(out.lines) > 0 { // the copied row is there
				changing.Go(begun)
				begun = nil
			}
			if slices.Contains(out.lines, last) {
				stop()
			}
		}})
		return out, nil
	}})
	if err := c.Run(ctx); err != nil {
		t.Fatal(err)
	}
	return out.lines
}
