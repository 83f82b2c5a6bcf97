package simulation

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/offsets"
)

// observer records cdcd's starts, and the admissions and promises in its log and stored states.
// It is safe for concurrent use.
type observer struct {
	losesMarkers bool // see scenario.losesMarkers
	ledger       *ledger
	trace        *trace
	repairs      *repairMonitor

	completed sync.Map // maps a signal to the time at which its receipt was first stored as complete

	mu       sync.Mutex
	starts   []start
	inserted map[string]obligation // the rows of the signal table, by id
	logged   []string
	discards bool             // the connector has announced a new snapshot, but has yet to store its position
	pending  []event.Backfill // the tables of the stored initial snapshot and backfills
}

// start is one start of the connector.
type start struct {
	time     time.Time
	settings settings
	outputs  map[string]string
}

// wasOutput reports whether the connector was configured to write to a topic at any time in a period.
func (o *observer) wasOutput(topic string, from, to time.Time) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, s := range slices.Backward(o.starts) {
		if !s.time.After(to) && s.outputs[topic] != "" {
			return true
		}
		if s.time.Before(from) {
			break
		}
	}
	return false
}

// lastSettings returns the settings with which the connector last started.
func (o *observer) lastSettings() settings {
	o.mu.Lock()
	defer o.mu.Unlock()
	return lastOf(o.starts).settings
}

func (o *observer) hasLogged(text string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.logged, func(line string) bool { return strings.Contains(line, text) })
}

func (o *observer) onLog(source string, e entry) {
	o.mu.Lock()
	o.logged = append(o.logged, e.text)
	s := lastOf(o.starts).settings
	o.mu.Unlock()
	o.trace.printf("%s: %s", source, e.text)
	o.trace.checkNoRowValues("the log", e.text)
	cause := e.field("error")
	if e.message == "connector failed" {
		if _, ok := explainStop(o.trace, cause); !ok {
			o.trace.violate("failure without a cause", "%s", e.text)
		}
	}
	if e.message == "streaming" && o.trace.occurred("action", "prepare") {
		o.trace.count("effect", streamAfterPrepare)
	}
	if o.hasStartedOver(e) {
		o.ledger.forgetUndo()
		o.trace.expire("effect", "hidden-undo")
	}
	if e.message == markedMessage || e.message == unverifiedMessage {
		for _, key := range parseMarks(e) {
			o.onMark(s, key, e.field("cause"))
		}
	}
	for _, r := range reports() {
		if strings.Contains(e.text, r.phrase) {
			o.admitReport(r, e)
		}
	}
}

// hasStartedOver reports whether a message means that the connector has durably discarded its position.
func (o *observer) hasStartedOver(e entry) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	stored := o.discards && e.message == "starting with the current table definitions"
	o.discards = (o.discards && !stored) || strings.Contains(e.text, newSnapshotWarning)
	return stored || e.message == "reset to now"
}

func (o *observer) admitReport(r report, e entry) {
	o.trace.count("report", r.phrase)
	admitted := damage{source: r.phrase, defects: r.defects, through: r.through, conditional: r.phrase == conditionsWarning || r.phrase == restartWarning}
	if r.field == "" {
		admitted.signal = cmp.Or(e.field("signal"), e.field("id"))
		o.ledger.admit(admitted)
		return
	}
	for _, admitted.table = range allTables() {
		if strings.Contains(e.field(r.field), admitted.table) {
			o.ledger.admit(admitted)
		}
	}
}

// unfingerprinted is the effect of a start whose position may be stored without a fingerprint.
const unfingerprinted = "unfingerprinted"

// onStart declares the damage that a starting connector's configuration asks for.
func (o *observer) onStart(s settings) {
	o.mu.Lock()
	previous, outputs := lastOf(o.starts), s.outputs()
	o.starts, o.discards = append(o.starts, start{time.Now(), s, outputs}), false
	o.mu.Unlock()
	for name, chosen := range s {
		o.trace.count("option", name+"="+chosen)
	}
	o.ledger.declareDelivery(previous.settings)
	if s.level() < offsets.Level4 {
		o.ledger.touch(unfingerprinted, "")
	}
	if previous.settings.isOn("captured-ddl") && !maps.Equal(s, previous.settings) {
		o.trace.count("effect", "tracking-edited") // the schema history may lack a captured database
		o.ledger.touch("reloaded", "")
	}
	if previous.settings != nil && ((s["drops"] == "unchanged") != (previous.settings["drops"] == "unchanged")) { // that option excludes a column
		o.ledger.touch("hiding-edited", "")
	}
	if previous.settings != nil && s["all-names"] != previous.settings["all-names"] { // it also hides a name that cdcd never linked
		o.ledger.touch("hiding-edited", secretTable)
		o.ledger.declareRisks("edit", outdatesRecords, secretTable)
	}
	if stored := o.ledger.progress.stored.Load(); stored != nil && readsTable(stored.Signals, contractTable) && s["prefix"] != previous.settings["prefix"] {
		// The snapshot restarts for all outputs of its table.
		o.ledger.declare(damage{source: "moved topic", defects: reread, evidence: byNothing, topic: contractTopic, through: untilCaughtUp})
	}
	if s["snapshot"] == "recovery" {
		o.ledger.touch("reloaded", "")
	}
	if s["snapshot"] == "always" {
		o.ledger.declareNewSnapshot("snapshot=always", untilNextStart)
	}
	if s["snapshot"] == "initial_only" { // it publishes the rows that changed while its view opened
		o.ledger.touch(unfingerprinted, "")
		o.ledger.declare(damage{source: "snapshot=initial_only", defects: repeats, evidence: byNothing, through: untilNextStart})
	}
	for topic := range outputs {
		if o.trace.occurred("effect", unrecordedEdit) && previous.outputs[topic] == "" && o.wasOutput(topic, time.Time{}, previous.time) {
			o.ledger.declare(damage{source: "edit below level 3", defects: lacksDeletes | unfinished, evidence: byNothing, topic: topic})
		}
	}
	o.trace.expire("effect", unrecordedEdit)
}

// onSession is called when a session of the connector begins. stored is the state in raft. The
// result receives the states that the session stores.
func (o *observer) onSession(stored event.State) func(event.State) {
	o.mu.Lock()
	defer o.mu.Unlock()
	s, outputs := lastOf(o.starts).settings, lastOf(o.starts).outputs
	began, now := time.Now(), o.ledger.journal.stamp()
	o.ledger.progress.store(stored, o.ledger.firstUndone() != 0)
	o.ledger.renewRestartWarnings(began)
	if hasInitialSnapshot(stored) || (stored.Position.IsZero() && len(o.starts) > 1) {
		o.trace.count("snapshot", "resumed")
	}
	isPurged := o.ledger.wasTouchedInOrder("", "prepare", "purge") || o.ledger.wasTouchedInOrder("", "prepare", "expire")
	if s["snapshot"] == "when_needed" && len(stored.Position.Prepared) > 0 && isPurged {
		o.ledger.declareNewSnapshot("purged branch", untilCaughtUp) // only a start needs the binlog of a prepared branch
	}
	if stored.Position.IsZero() && s["snapshot"] == "no_data" && o.ledger.mayLackPosition() {
		o.ledger.declare(damage{source: "contract backfill", defects: lacksRows, topic: contractTopic, through: untilCaughtUp})
		o.ledger.declare(damage{source: "contract backfill", defects: reread, evidence: byNothing, topic: contractTopic, through: untilCaughtUp})
		o.ledger.declare(damage{source: "snapshot=no_data", evidence: byNothing, defects: missing | unfinished, through: untilNextStart})
	}
	return func(state event.State) {
		o.ledger.endDamage(began, state)
		o.acceptSignals(state.Signals)
		o.recordCompletions(state.Signals)
		pending := state.Signals.Backfilling()
		if hasInitialSnapshot(state) {
			for _, t := range state.Snapshot.Tables {
				pending = append(pending, event.Backfill{Table: t.ID})
			}
		}
		for _, b := range o.trackPending(pending) {
			table := b.Table.String()
			if topic := cmp.Or(b.Contract, s.changeTopic(table)); outputs[topic] == table {
				o.ledger.oblige(obligation{table: table, topic: topic, signal: automatic, stamp: now, requested: began})
			}
		}
	}
}

// trackPending stores the pending snapshots, and returns the new ones.
func (o *observer) trackPending(pending []event.Backfill) []event.Backfill {
	o.mu.Lock()
	defer o.mu.Unlock()
	added := slices.DeleteFunc(slices.Clone(pending), func(b event.Backfill) bool { return slices.Contains(o.pending, b) })
	o.pending = pending
	return added
}

// expectSignal makes a row of the signal table an obligation once the connector has stored it.
func (o *observer) expectSignal(row obligation) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.inserted[row.signal] = row
}

func (o *observer) acceptSignals(stored *event.Signals) {
	if stored == nil {
		return
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	for id, row := range o.inserted {
		if slices.ContainsFunc(stored.Tables, func(t *event.Incremental) bool { return t.Signal == id }) ||
			slices.ContainsFunc(stored.Blocking, func(b *event.Blocking) bool { return b.Signal == id }) {
			o.ledger.oblige(row)
		}
	}
}
