package chaos

import (
	"fmt"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/suite/clustertest"
)

// TestPulsarChaos injects every kind of fault in shuffled rounds, and then resets the offsets.
func TestPulsarChaos(t *testing.T) {
	r := newPulsarRig(t, "wan", shortKeepAlive)
	r.bank.Beside = r.server.Database(t)
	stop := startLoad(t, r.bank, r.rng.Uint64())
	r.awaitDelivery()
	occurred := map[string]bool{}
	duration := time.Duration(daemontest.Setting(t, "CDCD_CHAOS_MINUTES", 5)) * time.Minute
	for end := time.Now().Add(duration); time.Now().Before(end); {
		for _, i := range r.rng.Perm(len(pulsarFaults)) {
			if f := pulsarFaults[i]; (time.Now().Before(end) || !occurred[f.kind]) && r.inject(f) {
				occurred[f.kind] = true
			}
		}
	}
	stop()
	for _, f := range pulsarFaults {
		if !occurred[f.kind] {
			t.Errorf("the fault %q never occurred", f.kind)
		}
	}
	if r.skipped == 0 {
		t.Error("read-back never skipped a message")
	}
	r.check("", 0)
	r.checkOffsetReset()
}

// checkOffsetReset rewinds over changes that are recent enough for read-back to find, and kills
// the owner once it has begun to publish them again.
func (r *pulsarRig) checkOffsetReset() {
	r.bank.Beside = "" // a reset to a GTID set cannot cross DDL
	from := r.awaitStoredPosition()
	r.exec(changeBulkRows)
	stop := startLoad(r.t, r.bank, r.rng.Uint64())
	entries := r.bank.Entries() + 300
	r.Until(recoveryTimeout, "the workload has run", func() bool { return r.bank.Entries() >= entries })
	stop()
	r.awaitStoredPosition()

	run := func(args ...string) {
		if out, err := r.Leader().Command(args...); err != nil {
			r.t.Fatalf("%s: %v: %s", args, err, out)
		}
	}
	run("connectors", "stop", r.db)
	var stopped daemontest.Placement
	r.Until(recoveryTimeout, "the connector stops", func() bool {
		stopped = r.placement()
		return stopped.Session > 0 && stopped.Node == "" && stopped.Phase == ""
	})
	r.t.Logf("offset reset to %s after session %d", from, stopped.Session)
	run("offsets", "reset", "--connector", r.db, "--to", from, "--yes")
	awaitBulk := r.expectMessage(r.topic("bulk")+"-partition-0", "")
	run("connectors", "resume", r.db)
	awaitBulk()
	r.killOwner(r.Owner(r.db))
	r.awaitDelivery()
	r.check(from, stopped.Session)
}

// TestPulsarTakeover measures the time from an owner's failure until its successor has caught
// up. A frozen owner holds its exclusive producers until it misses the broker's keep-alive.
func TestPulsarTakeover(t *testing.T) {
	for _, keepAlive := range []time.Duration{defaultKeepAlive, shortKeepAlive} {
		t.Run(fmt.Sprint("keepAlive=", keepAlive), func(t *testing.T) {
			r := newPulsarRig(t, "lan", keepAlive)
			stop := startLoad(t, r.bank, r.rng.Uint64())
			for range daemontest.Setting(t, "CDCD_FAILOVER_KILLS", 5) {
				r.measureTakeover("owner killed", (*clustertest.Node).Kill, (*clustertest.Node).Start)
				r.sleepUpTo(keepAlive) // the broker's timer starts with the connection
				r.measureTakeover("owner frozen", (*clustertest.Node).Pause, (*clustertest.Node).Resume)
			}
			stop()
			r.check("", 0)
		})
	}
}

func (r *pulsarRig) measureTakeover(kind string, fail, restore func(*clustertest.Node)) {
	r.Ready()
	r.awaitDelivery()
	owner, start := r.Owner(r.db), time.Now()
	fail(owner)
	r.awaitDelivery()
	r.recordOutage(kind, owner, start)
	restore(owner)
	r.sampleSkipped()
}
