package connector

import (
	"context"
	"errors"
	"io"
	"slices"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink"
	"cdcd/sink/target"
)

// TestDeprecated_Server: the functions of release 0.1 still reach a server.
func TestDeprecated_Server(t *testing.T) {
	t.Parallel()
	cfg := serverConfig(mysqltest.Shared(t, mysqltest.MariaDB1011))
	srv, err := Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer srv.Close()
	pool, err := Beside(t.Context(), cfg, srv)
	if err != nil || len(pool) < 2 {
		t.Fatalf("%d connections: %v", len(pool), err)
	}
	defer pool.Close()
	if _, err := Locate(t.Context(), cfg, "77-1-1"); !errors.Is(err, ErrNoPlace) {
		t.Errorf("a position that the server lacks: %v", err)
	}
	if Check(ServerInfo{}, cfg) == nil || len(Findings(ServerInfo{}, cfg)) == 0 {
		t.Error("a server without a binlog passes")
	}
}

func TestDeprecated_ParseConfig(t *testing.T) {
	if c, _, err := ParseConfig("shop", shop()); err != nil || c.Name != "shop" || c.Snapshot.Mode != NoData {
		t.Errorf("%+v, %v", c, err)
	}
}

func TestDeprecated_KafkaTopics(t *testing.T) {
	if _, err := KafkaTopics(sink.Config{})(SignalTopic{Name: "signals"}, zap.NewNop()); err == nil {
		t.Error("a topic opens without brokers")
	}
}

func TestDeprecated_NewTurns(t *testing.T) {
	if got, want := cap(NewTurns()), cap(NewLimiter()); got != want {
		t.Errorf("%d at a time, want %d", got, want)
	}
}

func TestDeprecated_Examine(t *testing.T) {
	t.Parallel()
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	all := Examine(t.Context(), liveConfig(t, server, `none\.t`), sink.Config{Brokers: kafkatest.Fake(t).Brokers()}, "c")
	if len(all) != 2 || all[1].Part != "kafka" || len(all[0].Facts) == 0 || len(all[1].Facts) == 0 {
		t.Errorf("got %+v", all)
	}
}

// partialSink has every deprecated interface except Atomic.
type partialSink struct {
	nowhere
	tables []target.TableRecord
}

func (*partialSink) Wait(context.Context) error                             { return io.EOF }
func (*partialSink) CommitWithNext(context.Context, event.State) error      { return io.EOF }
func (*partialSink) Offer(event.State) bool                                 { return true }
func (s *partialSink) PutTables(tables []target.TableRecord)                { s.tables = tables }
func (s *partialSink) Tables(context.Context) ([]target.TableRecord, error) { return s.tables, nil }

func TestDeprecated_OptionalSinkInterfaces(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	f := func(s Sink, wantForwarded, wantAtomic bool) {
		t.Helper()
		out, atomic := adaptSink(s)
		txn := out.(target.Transactional)
		txn.PutTables([]target.TableRecord{{}})
		tables, _ := txn.Tables(ctx)
		forwarded := []bool{txn.Wait(ctx) != nil, txn.CommitWithNext(ctx, event.State{}) != nil, txn.Offer(event.State{}), len(tables) > 0}
		if slices.Contains(forwarded, !wantForwarded) || atomic != wantAtomic {
			t.Errorf("%T: forwarded %v, atomic %v", s, forwarded, atomic)
		}
	}
	f(nowhere{}, false, false)
	f(&partialSink{}, true, false)
	f(&forgiving{}, false, true)
}
