package chaos

import (
	"context"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/oracle/published"
)

// TestContracts kills the daemon under load, before and during the backfill of an added contract.
func TestContracts(t *testing.T) {
	versions, kills := []mysqltest.Version{mysqltest.MySQL97}, 2
	if daemontest.Everything() {
		versions, kills = append(versions, mysqltest.MariaDB1011), 40
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	for _, version := range versions {
		t.Run(string(version), func(t *testing.T) {
			r := newContractRig(t, mysqltest.Start(t, version), kafka)
			initial, added := r.workload.Contracts()
			r.d.Write("contracts.yaml", initial)
			r.d.Start()
			r.d.Ready()
			stop := r.startLoad()
			defer stop()
			r.killRepeatedly(kills)

			r.d.Write("contracts.yaml", strings.Replace(initial, "'draft'", "'paid'", 1))
			r.killRepeatedly(1)
			r.checkEditRefused()

			r.d.Write("contracts.yaml", initial+"---\n"+added)
			r.killRepeatedly(1 + kills)
			r.d.Ready()
			stop()
			r.checkTopics()
		})
	}
}

// contractRig is a daemon that reads contracts.yaml. Only the table orders has a change topic.
type contractRig struct {
	t        *testing.T
	rng      *rand.Rand
	kafka    *kafkatest.Cluster
	proxy    *proxy.Kafka
	d        *daemontest.Daemon
	workload *published.Workload
	db       string // also the connector's name
}

func newContractRig(t *testing.T, server *mysqltest.Server, kafka *kafkatest.Cluster) *contractRig {
	t.Helper()
	seed, db := daemontest.Seed(t), server.Database(t)
	w, err := published.Open(t.Context(), server.DB(t), db, seed)
	if err != nil {
		t.Fatal(err)
	}
	for _, topic := range w.Topics() {
		kafka.CreateTopic(t, topic, 3, nil)
	}
	props := connector(server, server.Addr(), db, serverID(db), 1)
	props["table.include.list"], props["cdcd.contract.files"] = db+".orders", "../contracts.yaml"
	props["incremental.snapshot.chunk.size"] = "3"
	r := &contractRig{t: t, rng: rand.New(rand.NewPCG(seed, 0)), kafka: kafka, proxy: proxy.StartKafka(t, kafka.Brokers()...), workload: w, db: db}
	r.d = daemontest.New(t, daemontest.Config{Kafka: strings.Join(r.proxy.Brokers(), ","), Connectors: map[string]map[string]string{db: props}})
	return r
}

// startLoad commits transactions until stop is called, which commits a few more.
func (r *contractRig) startLoad() (stop func()) {
	ctx, cancel := context.WithCancel(r.t.Context())
	var wg sync.WaitGroup
	wg.Go(func() {
		tick := time.Tick(10 * time.Millisecond)
		for left := 20; left > 0; {
			if err := r.workload.Commit(r.t.Context()); err != nil {
				r.t.Error(err)
				return
			}
			select {
			case <-tick:
			case <-ctx.Done():
				left--
			}
		}
	})
	return func() { cancel(); wg.Wait() }
}

// killRepeatedly kills and restarts the daemon, each time at a random Kafka request or response.
func (r *contractRig) killRepeatedly(times int) {
	r.t.Helper()
	for range times {
		commits := r.proxy.Frames(kmsg.EndTxn, proxy.Request) + r.rng.IntN(5)
		r.d.Until(time.Minute, "Kafka commits", func() bool { return r.proxy.Frames(kmsg.EndTxn, proxy.Request) >= commits })
		h := r.proxy.Hold([]kmsg.Key{kmsg.Produce, kmsg.EndTxn}[r.rng.IntN(2)], []proxy.Direction{proxy.Request, proxy.Response}[r.rng.IntN(2)])
		awaitHeld(r.t, h)
		r.d.Kill()
		h.Drop()
		r.d.Start()
	}
}

// checkEditRefused requires that the node and the CLI refuse contracts.yaml.
func (r *contractRig) checkEditRefused() {
	r.t.Helper()
	r.d.Until(time.Minute, "the refusal in /readyz", func() bool {
		_, body := r.d.Get("/readyz")
		return strings.Contains(body, "incompatible change to a published topic")
	})
	for _, command := range []string{"apply", "apply --dry-run", "validate"} {
		out, err := r.d.Command(append(strings.Fields("connectors "+command), filepath.Join(r.d.Dir, "connectors.d"))...)
		if err == nil || !strings.Contains(out, "orders.v2") {
			r.t.Errorf("%s: %v: %s", command, err, out)
		}
	}
}

func (r *contractRig) checkTopics() {
	t, topics := r.t, r.workload.Topics()
	t.Helper()
	defer func() { // also explains a timeout
		r.d.Stop()
		records := r.kafka.Consume(t, topics...)
		if err := r.workload.Check(records); err != nil {
			t.Error(err)
		}
		t.Logf("%d published records", len(records))
	}()
	r.d.Until(30*time.Second, "the published records", func() bool { return r.workload.Check(r.kafka.Consume(t, topics...)) == nil })
	r.d.Until(30*time.Second, "the published topics in the REST API, and no change topic for order_lines", func() bool {
		_, body := r.d.Get("/connectors/" + r.db + "/topics")
		return !strings.Contains(body, "order_lines") && !slices.ContainsFunc(topics, func(topic string) bool { return !strings.Contains(body, topic) })
	})
}
