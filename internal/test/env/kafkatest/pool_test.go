package kafkatest_test

import (
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/tier"
)

func TestPool_NextTestGetsAnEmptyBroker(t *testing.T) {
	tier.Slow(t)
	pool, err := kafkatest.StartPool(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer pool.Close()
	name, socket, _ := strings.Cut(pool.Env(), "=")
	t.Setenv(name, socket)
	t.Setenv("CDCD_TEST_KAFKA", "")

	var address string
	t.Run("leaves an open transaction and a group", func(t *testing.T) {
		c := kafkatest.Start(t, kafkatest.Config{})
		address = c.Bootstrap()
		c.CreateTopic(t, "rows", 1, nil)
		cl := client(t, c, kgo.TransactionalID("open"), kgo.DefaultProduceTopic("rows"))
		if err := cl.BeginTransaction(); err != nil {
			t.Fatal(err)
		}
		write(t, cl, kgo.StringRecord("old"))
		offsets := kadm.Offsets{"rows": {0: {Topic: "rows", At: 1, LeaderEpoch: -1}}}
		if err := kadm.NewClient(client(t, c)).CommitAllOffsets(t.Context(), "readers", offsets); err != nil {
			t.Fatal(err)
		}
	})
	t.Run("finds neither", func(t *testing.T) {
		c := kafkatest.Start(t, kafkatest.Config{})
		if c.Bootstrap() != address {
			t.Errorf("borrowed the broker at %s, want the one at %s", c.Bootstrap(), address)
		}
		admin := kadm.NewClient(client(t, c))
		if groups, err := admin.ListGroups(t.Context()); err != nil || len(groups) > 0 {
			t.Errorf("groups: %v (%v)", groups, err)
		}
		if open, err := admin.ListTransactions(t.Context(), nil, []string{"Ongoing"}); err != nil || len(open) > 0 {
			t.Errorf("open transactions: %v (%v)", open, err)
		}
		c.CreateTopic(t, "rows", 1, nil)
		write(t, client(t, c, kgo.DefaultProduceTopic("rows")), kgo.StringRecord("new"))
		wantValues(t, c, "new")
	})
}
