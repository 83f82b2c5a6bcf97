package formattest

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/registrytest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/registry"
)

// fault is a way in which a registry is away from one connector.
type fault struct {
	name   string // of the table and of the connector, too
	url    string
	begin  func()
	end    func()
	reason string // what /readyz says besides the subject
}

func (f fault) topic(db string) string { return f.name + "." + db + "." + f.name }

// faults are all that a registry does to those who ask it.
func (r *rig) faults(t *testing.T) []fault {
	t.Helper()
	through := func(p *proxy.Proxy) string { return "http://" + p.Addr() + registrytest.Confluent }
	refusing, slow := proxy.Start(t, r.registry.Addr()), proxy.Start(t, r.registry.Addr())
	var status atomic.Int32
	behind := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: r.registry.Addr()})
	failing := daemontest.Address(t)
	server := &http.Server{Addr: failing, ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		if s := status.Load(); s != 0 {
			http.Error(w, `{"message":"as the test says"}`, int(s))
			return
		}
		behind.ServeHTTP(w, q)
	})}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.ListenAndServe() })
	t.Cleanup(func() { _ = server.Close(); serving.Wait() })
	return []fault{
		{name: "refusing", url: through(refusing), begin: refusing.Cut, end: refusing.Heal, reason: "connection refused"},
		{name: "slow", url: through(slow), begin: func() { slow.Delay(20 * time.Second) }, end: slow.Heal, reason: "is unreachable"},
		{
			name: "failing", url: "http://" + failing + registrytest.Confluent, reason: "500 Internal Server Error: as the test says",
			begin: func() { status.Store(http.StatusInternalServerError) }, end: func() { status.Store(0) },
		},
	}
}

// killed is the registry itself, which comes back with what it had.
func (r *rig) killed(t *testing.T) fault {
	t.Helper()
	return fault{
		name: "killed", url: r.registry.URL(), reason: "connection refused", begin: r.registry.Kill,
		end: func() {
			if err := r.registry.Resume(t.Context()); err != nil {
				t.Error(err)
			}
		},
	}
}

// away: a registry that is away while rows change keeps its connector waiting, with the
// reason and without a transaction of Kafka. No row is lost or doubled.
func (r *rig) away(t *testing.T) {
	t.Helper()
	db, all := r.mysql.Database(t), append(r.faults(t), r.killed(t))
	connectors := map[string]map[string]string{}
	for _, f := range all {
		r.mysql.Exec(t, "CREATE TABLE "+db+"."+f.name+" (id INT AUTO_INCREMENT PRIMARY KEY, a INT)")
		connectors[f.name] = avro(r.connector(f.name, db), f.url)
		connectors[f.name]["table.include.list"] = db + "." + f.name
	}
	d := r.start(t, connectors)
	// One connector at a time registers: the registry's embedded database locks up under several.
	for _, f := range all {
		r.mysql.Exec(t, "INSERT INTO "+db+"."+f.name+" (a) VALUES (0)")
		r.arrive(t, d, f.topic(db), 1)
	}
	end := r.load(t, db, all)
	for _, f := range all {
		t.Run(f.name, func(t *testing.T) {
			f.begin()
			r.waits(t, d, f, db)
			f.end()
			r.arrive(t, d, f.topic(db), r.count(t, db, f))
		})
	}
	end()
	for _, f := range all {
		rows := r.count(t, db, f)
		r.arrive(t, d, f.topic(db), rows)
		r.once(t, f.topic(db), rows)
	}
}

// load inserts rows into the tables of the faults, until end is called.
func (r *rig) load(t *testing.T, db string, faults []fault) (end func()) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	conns := r.mysql.DB(t)
	var writing sync.WaitGroup
	writing.Go(func() {
		for range wait.Ticks(ctx, 20*time.Millisecond) {
			for _, f := range faults {
				if err := insert(ctx, conns, db+"."+f.name); err != nil && ctx.Err() == nil {
					t.Errorf("insert: %v", err)
					return
				}
			}
		}
	})
	end = func() { cancel(); writing.Wait() }
	t.Cleanup(end)
	return end
}

func insert(ctx context.Context, db *sql.DB, table string) error {
	_, err := db.ExecContext(ctx, "INSERT INTO "+table+" (a) VALUES (1), (2), (3)")
	return err
}

// waits changes a table, whose next row needs the registry, and returns when the connector
// has waited for a while.
func (r *rig) waits(t *testing.T, d *daemontest.Daemon, f fault, db string) {
	t.Helper()
	r.mysql.Exec(t, "ALTER TABLE "+db+"."+f.name+" ADD b INT")
	var why string
	wait.Within(wait.Timeout, func() bool {
		_, why = d.Get("/readyz")
		return strings.Contains(why, f.topic(db)+"-value")
	})
	mentions(t, why, f.topic(db)+"-value", f.reason)
	r.idle(t, f.name)
}

// idle samples Kafka's open transactions ten times, and checks that the connector has none.
func (r *rig) idle(t *testing.T, connector string) {
	t.Helper()
	cl, err := kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...))
	if err != nil {
		t.Error(err)
		return
	}
	defer cl.Close()
	tick := time.Tick(200 * time.Millisecond)
	for range 10 {
		open, err := kadm.NewClient(cl).ListTransactions(t.Context(), nil, []string{"Ongoing"})
		if err != nil {
			t.Error(err)
			return
		}
		for id := range open {
			if strings.Contains(id, connector) {
				t.Errorf("%s waits with an open transaction", id)
				return
			}
		}
		<-tick
	}
}

func (r *rig) count(t *testing.T, db string, f fault) (rows int) {
	t.Helper()
	if err := r.mysql.DB(t).QueryRowContext(t.Context(), "SELECT COUNT(*) FROM "+db+"."+f.name).Scan(&rows); err != nil {
		t.Fatal(err)
	}
	return rows
}

// arrive waits until a topic has at least the given number of records.
func (r *rig) arrive(t *testing.T, d *daemontest.Daemon, topic string, rows int) {
	t.Helper()
	tail, n := r.kafka.Tail(topic), 0
	if wait.Within(wait.Timeout, func() bool {
		records, err := tail.Next(t.Context())
		n += len(records)
		return err == nil && n >= rows
	}) {
		return
	}
	_, why := d.Get("/readyz")
	t.Errorf("%s has %d records, not %d: %s", topic, n, rows, why)
}

// once checks that a topic has each row of a table once, in their order.
func (r *rig) once(t *testing.T, topic string, rows int) {
	t.Helper()
	reader := registry.NewReader(registry.New(registry.Config{URLs: []string{r.registry.URL()}}))
	records := r.kafka.Consume(t, topic)
	for i, record := range records {
		key, err := reader.JSON(t.Context(), record.Key)
		if err != nil {
			t.Fatal(err)
		}
		if want := fmt.Sprintf(`{"id":%d}`, i+1); string(key) != want {
			t.Errorf("record %d of %s is %s, not %s", i, topic, key, want)
			return
		}
	}
	if len(records) != rows {
		t.Errorf("%s has %d records, not %d", topic, len(records), rows)
	}
}
