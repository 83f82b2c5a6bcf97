package connector

import (
	"errors"
	"testing"

	"go.uber.org/zap"

	"cdcd/internal/testenv/mysqltest"
	"cdcd/sink"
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
