package chaos

import (
	"net/http"
	"time"

	"cdcd/internal/test/suite/clustertest"
)

// changeBulkRows inserts or updates 22,500 rows.
const changeBulkRows = `INSERT INTO bulk
WITH RECURSIVE s (i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM s WHERE i < 149)
SELECT a.i*150 + b.i, 0 FROM s a, s b ON DUPLICATE KEY UPDATE n = n + 1`

// pulsarFault is a kind of fault. inject reports whether it occurred as intended, and leaves
// every process running.
type pulsarFault struct {
	kind   string
	inject func(r *pulsarRig, owner *clustertest.Node) bool
}

var pulsarFaults = []pulsarFault{
	{"owner killed", (*pulsarRig).killOwner},
	{"owner killed, successor killed in replay", (*pulsarRig).killDuringReplay},
	{"owner frozen within keep-alive", (*pulsarRig).freezeBriefly},
	{"owner frozen beyond keep-alive", (*pulsarRig).freezeUntilTakeover},
	{"owner frozen, topics unloaded", (*pulsarRig).freezeAndUnload},
	{"owner cut off from its peers", (*pulsarRig).isolateOwner},
	{"topic unloaded", (*pulsarRig).unloadRandomTopic},
	{"broker killed", (*pulsarRig).killBroker},
}

// inject injects a fault, waits for the recovery, and reports whether the fault occurred.
func (r *pulsarRig) inject(f pulsarFault) bool {
	r.t.Helper()
	r.Ready()
	r.sleepUpTo(2 * time.Second)
	owner, start := r.Owner(r.db), time.Now()
	occurred := f.inject(r, owner)
	r.awaitDelivery()
	if occurred {
		r.recordOutage(f.kind, owner, start)
	}
	r.sampleSkipped()
	return occurred
}

// recordOutage counts a fault whose outage has just ended.
func (r *pulsarRig) recordOutage(kind string, owner *clustertest.Node, start time.Time) {
	outage := time.Since(start) //nolint:forbidigo // a reported measurement
	r.tally.Fault(kind)
	r.tally.Outage(kind, outage)
	r.t.Logf("%s %s: %s: %.1f s", start.Format(time.TimeOnly), owner.ID, kind, outage.Seconds())
}

func (r *pulsarRig) killOwner(owner *clustertest.Node) bool {
	owner.Kill()
	r.sleepUpTo(2 * time.Second)
	owner.Start()
	return true
}

// killDuringReplay kills the owner inside a large transaction, and its successor as soon as it
// has skipped a message. The fault counts only if neither finished the transaction.
func (r *pulsarRig) killDuringReplay(owner *clustertest.Node) bool {
	r.sampleSkipped()
	awaitBulk := r.expectMessage(r.topic("bulk")+"-partition-0", "")
	awaitMarker := r.commitMarker(changeBulkRows)
	awaitBulk()
	owner.Kill()
	owner.Start()
	var successor *clustertest.Node
	deadline := time.Now().Add(30 * time.Second) // there may be nothing to skip
	r.Until(recoveryTimeout, "the replay starts", func() bool {
		successor = r.sampleSkipped()
		return successor != nil || time.Now().After(deadline)
	})
	if successor != nil {
		successor.Kill()
		successor.Start()
	}
	killed := time.Now()
	return awaitMarker().PublishTime().After(killed) && successor != nil
}

// freezeBriefly resumes the owner while it still holds its producers.
func (r *pulsarRig) freezeBriefly(owner *clustertest.Node) bool {
	owner.Pause()
	defer owner.Resume()
	r.sleepUpTo(shortKeepAlive)
	return true
}

// freezeUntilTakeover resumes the owner after its successor has written.
func (r *pulsarRig) freezeUntilTakeover(owner *clustertest.Node) bool {
	owner.Pause()
	defer owner.Resume()
	r.awaitDelivery()
	return true
}

// freezeAndUnload makes the broker drop the frozen owner's producers, but not its connection.
func (r *pulsarRig) freezeAndUnload(owner *clustertest.Node) bool {
	owner.Pause()
	defer owner.Resume()
	for _, table := range r.tables {
		r.unloadTopic(table.Name)
	}
	r.awaitDelivery()
	return true
}

func (r *pulsarRig) isolateOwner(owner *clustertest.Node) bool {
	owner.CutRaft()
	defer owner.Heal()
	r.Until(recoveryTimeout, "another node owns the connector", func() bool { return r.Owner(r.db) != owner })
	r.awaitDelivery()
	return true
}

func (r *pulsarRig) unloadRandomTopic(*clustertest.Node) bool {
	r.unloadTopic(r.tables[r.rng.IntN(len(r.tables))].Name)
	return true
}

func (r *pulsarRig) unloadTopic(table string) {
	r.broker.Admin(r.t, http.MethodPut, "persistent/"+r.topic(table)+"/unload", "")
}

func (r *pulsarRig) killBroker(*clustertest.Node) bool {
	r.broker.Kill()
	if err := r.broker.Restart(r.t.Context()); err != nil {
		r.t.Fatal(err)
	}
	return true
}
