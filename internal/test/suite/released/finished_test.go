package released_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/suite/released"
)

// TestFinished kills each release in the middle of snapshots and transactions, and resumes
// them with this tree on real servers. Each row must arrive once.
func TestFinished(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	forEachRelease(t, testFinished)
}

func testFinished(t *testing.T, release released.Release) {
	t.Helper()
	s := newStages(t, release, kafkatest.Start(t, kafkatest.Config{}))
	for _, way := range s.ways {
		way.Heal()
	}
	s.gtids.Exec(t, "XA COMMIT 'transfer'")
	s.maria.Exec(t, "XA COMMIT 'transfer'")
	// The rest of the transaction need not be divided again, which a busy machine may fail at.
	const split = "connectors.d/split.json"
	s.d.Write(split, strings.Replace(s.d.Read(split), `"1500"`, `"60000"`, 1))
	s.d.Use("")
	s.d.Start()
	s.d.Until(30*time.Second, "the connector streams", func() bool { return s.d.Part("waiting").Phase == "running" })
	s.post("waiting", `{"type": "resume-snapshot"}`)
	for topic, want := range map[string]int{
		"initial.shop.customers": 2, "initial.shop.orders": orders, "initial.shop.visits": visits, "initial.shop.archive": archive,
		"files.shop.customers": 2, "files.shop.orders": orders, "files.shop.visits": visits, "files.shop.archive": archive,
		"maria.shop.customers": 2, "maria.shop.orders": orders, "maria.shop.visits": visits, "maria.shop.archive": archive,
		"blocking.shop.orders": orders, "blocking.shop.archive": archive - 100, "blocking.shop.customers": 2,
		"incremental.shop.orders": orders - 100, "incremental.shop.archive": archive, "incremental.shop.visits": visits,
		"waiting.shop.orders": orders, "waiting.shop.archive": archive,
		"split.shop.bulk": bulk, "streaming.shop.accounts": 5, "maria-streaming.shop.accounts": 4,
	} {
		s.d.Until(2*time.Minute, fmt.Sprintf("%d rows in %s", want, topic), func() bool { return s.count(topic) >= want })
		if records := s.kafka.Consume(t, topic); len(records) != want || distinct(records) != want {
			t.Errorf("%s has %d records of %d rows, and should have %d", topic, len(records), distinct(records), want)
		}
	}
}

// distinct is of how many rows there are records: by their keys, or, where there are none,
// by all that is in them.
func distinct(records []kafkatest.Record) int {
	rows := map[string]bool{}
	for _, r := range records {
		row := string(r.Key)
		if r.Key == nil {
			_, row, _ = strings.Cut(string(r.Value), `"after":`)
			row, _, _ = strings.Cut(row, `"source":`)
		}
		rows[row] = true
	}
	return len(rows)
}
