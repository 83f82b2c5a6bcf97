package incremental

import (
	"context"
	"errors"
	"testing"
	"time"

	"cdcd/connector/property"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/source"
)

func TestRequestConns(t *testing.T) {
	server := mysqltest.Shared(t, mysqltest.MariaDB1011)
	cfg := source.Config{Host: server.Host, Port: uint16(server.Port), User: server.User, Password: property.NewSecret(server.Password), ConnectTimeout: time.Minute}
	conns := requestConns{dial: func(ctx context.Context) (*source.Server, error) { return source.Dial(ctx, cfg) }}
	defer conns.close()
	use := func(result error) (id string) {
		t.Helper()
		err := conns.use(t.Context(), func(s *source.Server) error {
			rows, err := s.Query(t.Context(), "SELECT CONNECTION_ID(), @@wait_timeout, @@net_write_timeout")
			if err != nil || rows[0][1].String != "10" || rows[0][2].String != "10" {
				t.Fatalf("got %v, %v, want a session that ends 10 s after its client freezes", rows, err)
			}
			id = rows[0][0].String
			return result
		})
		if !errors.Is(err, result) {
			t.Fatalf("got %v, want %v", err, result)
		}
		return id
	}

	first := use(nil)
	if use(errors.New("failed")) != first {
		t.Error("the idle connection was not reused")
	}
	second := use(nil)
	if second == first {
		t.Error("a connection was reused after a failure")
	}
	server.Exec(t, "KILL "+second)
	if use(nil) == second {
		t.Error("a killed connection was reused")
	}
}
