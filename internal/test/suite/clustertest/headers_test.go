package clustertest

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// shop is a web service that names the request in each of its statements. Each row that it
// writes has the request, too, for the test to compare.
type shop struct {
	t        *testing.T
	db       atomic.Pointer[sql.DB]
	url      string
	requests int
}

// shopTables has a column whose name looks like a comment.
const shopTables = "CREATE DATABASE shop; CREATE TABLE shop.stock (id INT PRIMARY KEY, request TEXT, `/*userId='name'*/` TEXT);" +
	"CREATE TABLE shop.orders LIKE shop.stock; CREATE TABLE shop.payments LIKE shop.stock; INSERT INTO shop.stock (id) VALUES (1)"

func newShop(t *testing.T, server *mysqltest.Server) *shop {
	t.Helper()
	server.Exec(t, shopTables)
	s, mux := &shop{t: t}, http.NewServeMux()
	s.db.Store(server.DB(t))
	mux.Handle("POST /orders/{id}", s.handler(
		"INSERT INTO shop.orders (request, `/*userId='name'*/`, id) VALUES (?, ?, ?)",
		"UPDATE shop.stock SET request = ?, `/*userId='name'*/` = CONCAT(?, ?)"))
	mux.Handle("POST /payments/{id}", s.handler(
		`INSERT INTO shop.payments SELECT id, ?, CONCAT(?, "/*userId='string'*/") FROM shop.orders WHERE id = ?`,
		"UPDATE shop.orders SET request = ?, `/*userId='name'*/` = ? WHERE id = ?"))
	web := httptest.NewServer(mux)
	t.Cleanup(web.Close)
	s.url = web.URL
	return s
}

// handler runs statements in one transaction, each with the request's id, body and order.
func (s *shop) handler(statements ...string) http.HandlerFunc {
	serve := func(r *http.Request) error {
		note, err := io.ReadAll(r.Body)
		if err != nil {
			return err
		}
		tx, err := s.db.Load().BeginTx(r.Context(), nil)
		if err != nil {
			return err
		}
		id := r.Header.Get("X-Request-Id")
		for _, statement := range statements {
			if _, err := tx.ExecContext(r.Context(), statement+" /*requestId='"+url.PathEscape(id)+"'*/", id, string(note), r.PathValue("id")); err != nil {
				return err // the end of the request rolls back
			}
		}
		return tx.Commit()
	}
	return func(_ http.ResponseWriter, r *http.Request) {
		if err := serve(r); err != nil {
			s.t.Errorf("%s: %v", r.URL.Path, err)
		}
	}
}

// sell has customers order and pay, with a note that looks like a comment.
func (s *shop) sell() {
	s.t.Helper()
	const orders = 20
	for range 2 * orders {
		path := fmt.Sprintf("/%s/%d", [...]string{"orders", "payments"}[s.requests%2], s.requests/2)
		q, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+path, strings.NewReader(`' /*requestId='forged',userId='value'*/ \`))
		if err != nil {
			s.t.Fatal(err)
		}
		q.Header.Set("X-Request-Id", "request "+path)
		answer, err := http.DefaultClient.Do(q)
		if err != nil {
			s.t.Fatal(err)
		}
		_ = answer.Body.Close()
		s.requests++
	}
}

// TestHeaders_Failovers: each record names the request that made it, and has a larger
// revision than the row's last one, also after cdcd and the database have failed over.
func TestHeaders_Failovers(t *testing.T) {
	t.Parallel()
	const logs = "--binlog-rows-query-log-events=ON"
	source := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags(logs))
	replica := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own(), mysqltest.Flags(logs, "--server-id=2"))
	replica.Follow(t, source)
	s, kafka := newShop(t, source), kafkatest.Fake(t)
	capturing := func(server *mysqltest.Server) map[string]string {
		props := daemontest.Capturing(server, "shop", 1)
		maps.Copy(props, map[string]string{
			"database.hostname": server.Host, "database.port": fmt.Sprint(server.Port), "database.server.id": "7001",
			"cdcd.context.headers": "requestId,userId", "cdcd.revision.headers": "true",
		})
		return props
	}
	c := New(t, Config{Kafka: kafka, MySQL: source, Connectors: map[string]map[string]string{"shop": capturing(source)}})
	c.Start()
	var records []kafkatest.Record
	arrived := func() bool {
		records, _ = kafka.Read(t.Context(), "shop.shop.stock", "shop.shop.orders", "shop.shop.payments") // topics come with their first record
		return len(records) >= 2*s.requests
	}

	owner := c.Owner("shop")
	s.sell()
	owner.Kill()
	s.sell()
	c.Until(90*time.Second, "another node has taken over", arrived)

	for _, n := range c.Nodes {
		n.MySQL.Cut()
	}
	s.sell() // which cdcd finds in the replica's binlog only
	replica.CatchUp(t, source)
	if err := source.Kill(); err != nil {
		t.Fatal(err)
	}
	s.db.Store(replica.DB(t))
	c.Until(30*time.Second, "the connector is pointed to the replica", func() bool {
		code, _ := c.Others(owner)[0].Configure("shop", capturing(replica))
		return code == http.StatusOK
	})
	s.sell()
	c.Until(90*time.Second, "the replica's changes arrive", arrived)

	if len(records) != 2*s.requests {
		t.Errorf("%d records of %d requests", len(records), s.requests)
	}
	last := map[string]int64{}
	for _, r := range records {
		var value struct{ After struct{ Request string } }
		if err := json.Unmarshal(r.Value, &value); err != nil {
			t.Fatal(err)
		}
		row := r.Topic + string(r.Key)
		if r.Header("requestId") != value.After.Request || r.Header("userId") != "" {
			t.Errorf("%s of %q has the headers %q", row, value.After.Request, r.Headers)
		}
		revision, err := strconv.ParseInt(r.Header("cdcd.revision"), 10, 64)
		if err != nil || revision <= last[row] || r.Header("cdcd.stream") != "test/shop" {
			t.Errorf("%s after revision %d has the headers %q", row, last[row], r.Headers)
		}
		last[row] = revision
	}
}
