package chaos

import (
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/oracle/watch"
)

// TestRestarts restarts brokers a hundred times under load, as an upgrade of Kafka does
// and as a crash does: the connector goes on by itself, and nothing is lost or doubled.
// A broker that begins answers before it knows the cluster, and most of all where a
// ZooKeeper leads it.
func TestRestarts(t *testing.T) {
	if !daemontest.Everything() {
		t.Skip("takes a quarter of an hour; CDCD_TEST_ALL=1 (make test-all)")
	}
	f := func(name string, times int, config kafkatest.Config) {
		t.Run(name, func(t *testing.T) { testRestarts(t, config, times) })
	}
	// Three brokers: one that has the only replica may leave a transaction open for ever
	// when it begins (KAFKA-20734).
	f("ZooKeeper", 40, kafkatest.Config{ZooKeeper: true, Brokers: 3, Heap: "256m"})
	f("oldest", 30, kafkatest.Config{Release: kafkatest.Oldest, Brokers: 3, Heap: "256m"})
	f("newest", 30, kafkatest.Config{Brokers: 3, Heap: "256m"})
}

func testRestarts(t *testing.T, config kafkatest.Config, times int) {
	t.Helper()
	seed := daemontest.Seed(t)
	s := newStorm(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()), kafkatest.Start(t, config), "", seed)
	s.bank.Pace = 20 * time.Millisecond // the processor is for brokers that start
	starts := watch.NewTally()
	starts.Title = "brokers: from their start until they are in the cluster"
	defer starts.Print(t)
	defer s.tally.Print(t)
	stop := startLoad(t, s.bank, seed)
	for s.tally.Total() < times {
		s.restart(starts)
		if p := s.d.Part(s.db); p.Phase == "failed" {
			t.Fatalf("the connector has stopped after restart %d: %s", s.tally.Total(), p.Error)
		}
	}
	stop()
	s.settle().Check(t)
	t.Log(s.summary())
}

// restart ends a broker, in order or not, and starts it. The others go on without it, and
// so has the connector to. Now and then the next restart does not wait for that.
func (s *storm) restart(starts *watch.Tally) {
	s.t.Helper()
	i, kind := s.rng.IntN(len(s.kafka.Brokers())), "broker restarted"
	end := func() error { return s.kafka.Stop(s.t.Context(), i) }
	if s.rng.IntN(2) == 0 {
		kind, end = "broker crashed", func() error { return s.kafka.Kill(i) }
	}
	began := time.Now()
	if err := end(); err != nil {
		s.t.Fatal(err)
	}
	s.tally.Fault(kind)
	id, started := s.bank.Upcoming(), time.Now()
	if err := s.kafka.Resume(s.t.Context(), i); err != nil {
		s.t.Fatal(err)
	}
	starts.Fault(kind)
	starts.Outage(kind, time.Since(started)) //nolint:forbidigo // a reported measurement
	if s.rng.IntN(4) == 0 {
		return
	}
	s.d.Until(90*time.Second, "recovered from: "+kind, func() bool { _, ok := s.tap.Arrived(id); return ok })
	at, _ := s.tap.Arrived(id)
	s.tally.Outage(kind, at.Sub(began))
}
