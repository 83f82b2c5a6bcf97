package simulation

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/virtual"
)

func TestBroker_LoseMarker(t *testing.T) {
	const topic = "one.shop.orders"
	for name, c := range map[string]struct {
		steps, log string
		records    int
	}{
		"cdcd writes it again":       {"", "cdcd is writing the commit marker again", initialRows + 1},
		"an abort loses the records": {"0s coordinator-error EndTxn:CONCURRENT_TRANSACTIONS 20\n0s touch shop.orders 5\n20ms crash", markedMessage, initialRows + 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			defer virtual.Sleep(time.Minute)
			w := openWorld(t.Context(), scenario{settings: defaultSettings()}, newBackend(mysqlsim.Start), newTrace(), t.TempDir())
			defer w.close()
			awaitStream(w)
			w.broker.loseMarker(topic, 0, func() { w.trace.printf("lost a marker") })
			w.play(must(parseScenario("2s touch shop.orders 5\n200ms wait\n" + c.steps + "\n1m wait")).steps)
			if n := len(w.broker.read(w.ctx, topic)); n != c.records || w.trace.findLine("lost a marker") == "" || w.trace.findLine(c.log) == "" {
				t.Errorf("%s: got %d records, want %d and the message %q. %s", name, n, c.records, c.log, describe(w.trace.result))
			}
		})
	}
}

// TestBroker_Errors requires that each injected error reaches cdcd, and leaves no trace.
func TestBroker_Errors(t *testing.T) {
	for action, errs := range map[string][]brokerError{"produce-error": produceErrors(), "coordinator-error": coordinatorErrors(), "lookup-error": lookupErrors()} {
		text := "options profile=strict brokers=3"
		for _, e := range errs {
			text += fmt.Sprintf("\n1s traffic 6 1s 1\n0s %s %s 2\n0s crash\n2s wait", action, e)
		}
		r := simulate(t, must(parseScenario(text)))
		if len(r.violations) > 0 {
			t.Error(describe(r))
		}
		for _, e := range errs {
			if r.counts["response "+e.String()] == 0 {
				t.Errorf("no request met %s", e)
			}
		}
	}
}
