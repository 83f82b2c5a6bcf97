package connector

import (
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/conditions"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/plan"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// Offsets holds the stored positions of a connector that is not running.
type Offsets struct {
	Connector string
	SinkType  string // empty for Kafka
	Delivery  config.Delivery
	Raft      Stored
	Kafka     target.Peeked
	Unread    error // the error from reading Kafka; if set, the Kafka field is empty
}

// Next returns the state from which the connector would resume if it started now. It returns an
// error if the connector could not resume.
func (s Offsets) Next() (event.State, error) {
	claim := s.Kafka.Claim()
	claim.AtLeastOnce = s.Delivery == config.Disabled
	return Decide(s.Connector, claim, s.Raft)
}

// Target is the destination of an offset reset.
type Target string

// The predefined destinations of an offset reset.
const (
	ToLast Target = "last" // the last position stored in raft
	// ToKafka is the position in the Kafka state topic, even if another cdcd deployment wrote
	// it.
	ToKafka Target = "kafka"
	ToNow   Target = "now" // the current end of the binlog, as at a first start
)

// ErrNoReset means that an offset reset, snapshot.mode=recovery or cdcd schema set cannot be
// applied to the connector's stored state.
var ErrNoReset = plan.ErrNoReset

// Reset computes the connector state that results from an offset reset. The position argument
// is ignored for ToLast, ToKafka and ToNow. A reset never lowers the commit number (State.N) or
// the cdcd.revision header.
//
// The caller must store the result in raft, with a new session number greater than
// [Offsets.Above].
func (s Offsets) Reset(to Target, position event.Position) (event.State, error) {
	var next event.State
	switch last := s.Raft.State; {
	case to == ToKafka:
		return event.State{Keys: s.keysAfterReset()}, s.checkKafkaPosition()
	case to == ToLast && last.Position.IsZero():
		others := `"kafka", "now"`
		if s.SinkType != "" {
			others = `"now"`
		}
		return last, fmt.Errorf("%w: raft has no position for connector %s, which has not committed in this cluster or was already reset; reset to %s or a binlog position", ErrNoReset, s.Connector, others)
	case to == ToLast:
		next = offsets.Rebase(last, last.Position, offsets.Restored)
	case to == ToNow:
		next = offsets.Rebase(s.lastState(), event.Position{}, offsets.Forgotten)
	default:
		next = offsets.Rebase(s.lastState(), position, offsets.Moved)
	}
	raft, kafka := s.Raft.State, s.kafkaState()
	next.N, next.Keys = max(raft.N, kafka.N, 1), s.keysAfterReset()
	next.Revision, next.ContractRevision = max(raft.Revision, kafka.Revision), max(raft.ContractRevision, kafka.ContractRevision)
	return next, nil
}

// Seal prepares a planned reset for raft, by encrypting the conditions of its snapshots. It adds
// a warning to the summary for each kind of unfinished snapshot that the reset cancels. If the
// reset clears the schema version, Seal also sets [ResetPlan.Committed].
func (s Offsets) Seal(plan ResetPlan, key property.Key, level offsets.Level) ResetPlan {
	warn := func(text string) { plan.Summary = strings.TrimSpace(plan.Summary + " Warning: " + text) }
	last, next := s.lastState(), &plan.State
	cancels := len(s.cancelledJobs(*next)) > 0
	sealer := conditions.Sealer{Connector: s.Connector, Key: key, Logger: zap.NewNop(), Finalized: func() bool { return level >= offsets.Level3 }}
	next.Signals = sealer.Seal(next.Signals)
	kept := next.N == 0 || (next.Signals.HasSealedConditions() && next.Signals.Conditions != "")
	conditional := slices.ContainsFunc(jobs.List(last.Signals), jobs.Job.IsConditional)
	storedBeforeLevel3 := level < offsets.Level3 || last.Keys == ""
	onlyInLostState := storedBeforeLevel3 && s.Delivery != config.Disabled && s.kafkaState().N < last.N
	if cancels {
		warn("the unfinished signal snapshots are cancelled; send their signals again.")
	} else if (conditional && !kept) || onlyInLostState {
		warn("any unfinished snapshots with a condition are cancelled, because raft cannot store the conditions; send their signals again.")
	}
	if next.N == 0 { // the connector resumes from Kafka's state
		return plan
	}
	if next.Schema == 0 && last.Schema != 0 && !s.lacksKafkaState() {
		// The next start could otherwise take the lists of an interrupted start for those of the last run.
		plan.Committed = max(last.Schema, s.kafkaState().Schema)
	}
	if !last.Snapshot.IsComplete() && next.Snapshot == nil && !next.Position.IsZero() {
		warn("the unfinished initial snapshot is cancelled; request a snapshot of " + listUnfinished(last.Snapshot) + ".")
	}
	var backfills []string
	for _, b := range last.Signals.Backfilling() {
		if b.Contract == "" && next.Position.IsZero() { // other resets keep all backfills
			backfills = append(backfills, b.String())
		}
	}
	if len(backfills) > 0 {
		warn("the unfinished backfills are cancelled; unless snapshot.mode takes a snapshot, request one of " + message.List(backfills, maxSummaryNames) + ".")
	}
	return plan
}

// maxSummaryNames limits the tables that a warning of a reset names.
const maxSummaryNames = 20

// listUnfinished names the tables that a snapshot has yet to read completely.
func listUnfinished(p *event.Progress) string {
	var names []string
	for _, t := range p.Tables {
		if !t.IsComplete() {
			names = append(names, t.ID.String())
		}
	}
	return message.List(names, maxSummaryNames)
}

// cancelledJobs returns the requested snapshots that the state after a reset lacks. If raft and Kafka
// conflict, only the later of their states may have the request.
func (s Offsets) cancelledJobs(next event.State) []jobs.Job {
	last, err := s.Next()
	if err != nil {
		if last = s.Raft.State; s.kafkaState().N > last.N {
			last = s.kafkaState()
		}
	}
	if next.N == 0 {
		next = s.kafkaState()
	}
	kept := map[jobs.Job]bool{}
	for _, j := range jobs.List(next.Signals) {
		kept[jobs.Job{Signal: j.Signal, Table: j.Table}] = true
	}
	return slices.DeleteFunc(jobs.List(last.Signals), func(j jobs.Job) bool {
		startsOver := j.Cause == jobs.Initial && next.Position.IsZero()
		return kept[jobs.Job{Signal: j.Signal, Table: j.Table}] || j.IsPendingBackfill() || startsOver
	})
}

// lastState returns the state that a reset replaces.
func (s Offsets) lastState() event.State {
	if last, err := s.Next(); err == nil {
		return last
	}
	return s.Raft.State // the reset repairs this conflict between raft and Kafka
}

// kafkaState returns the state stored in Kafka, or the zero State.
func (s Offsets) kafkaState() event.State {
	if s.Kafka.Last == nil {
		return event.State{}
	}
	return s.Kafka.Last.State
}

// checkKafkaPosition returns an error unless the Kafka state topic provides a binlog position
// to reset to.
func (s Offsets) checkKafkaPosition() error {
	switch {
	case s.SinkType != "":
		return fmt.Errorf("%w: connector %s writes to %s and keeps its position only in raft; reset to \"last\", \"now\" or a binlog position", ErrNoReset, s.Connector, s.SinkType)
	case s.Delivery == config.Disabled:
		return fmt.Errorf("%w: connector %s has exactly.once.support=disabled and keeps no position in Kafka; reset to \"last\", \"now\" or a binlog position", ErrNoReset, s.Connector)
	case s.Unread != nil:
		return fmt.Errorf("%w: cannot read the stored position from Kafka: %w", ErrNoReset, s.Unread)
	case s.Kafka.Last == nil:
		return fmt.Errorf("%w: topic %s contains no position; reset to \"last\", \"now\" or a binlog position", ErrNoReset, target.StateTopic(s.Connector))
	}
	return nil
}

// Define computes the connector state that results from the command "cdcd schema set". The
// position is unchanged. State.Schema is the version number for the new table definition.
//
// The caller must store the result in raft, with a new session number greater than
// [Offsets.Above].
func (s Offsets) Define() (event.State, error) {
	if s.lacksKafkaState() {
		return event.State{}, fmt.Errorf("%w: cannot read the position of connector %s from Kafka: %w", ErrNoReset, s.Connector, s.Unread)
	}
	state, err := s.Next()
	switch {
	case err != nil:
		return state, err
	case state.Position.IsZero() || state.Schema == 0:
		return state, fmt.Errorf("%w: connector %s has no stored table definitions and loads them from the server when it starts", ErrNoReset, s.Connector)
	case s.Raft.Tables < state.Schema:
		return state, fmt.Errorf("%w: table definitions in the Kafka state topic are missing from raft; start connector %s once to restore them", ErrNoReset, s.Connector)
	}
	state.N = max(s.Raft.State.N, s.kafkaState().N, 1)
	state.Schema++
	return state, nil
}

// Above returns the last session number in the Kafka state topic. A session is one run of a
// connector, and the state with the higher number wins. A command such as cdcd offsets reset
// must therefore use a number greater than both Above() and s.Raft.Session.
func (s Offsets) Above() uint64 { return lastKafkaSession(s.Kafka.Claim()) }

// After previews the effect of a command such as cdcd offsets reset. It returns a copy of s in
// which raft holds the given connector state.
func (s Offsets) After(stored event.State) Offsets {
	session := max(s.Raft.Session, s.Above()) + 1
	s.Raft = Stored{State: stored, Writer: session, Session: session, Tables: s.Raft.Tables}
	return s
}

// keysAfterReset returns the record key encoding to store with an offset reset. A connector
// that has never run gets Debezium's encoding. Leaving the encoding unset would be unsafe:
// after a crash during the first start, the next start would choose cdcd 0.2's encoding.
func (s Offsets) keysAfterReset() event.KeyVersion {
	if s.lacksKafkaState() {
		// The key encoding cannot be determined without the state topic. The connector
		// determines it at its next start.
		return s.Raft.State.Keys
	}
	return plan.Stored{Raft: s.Raft.State, Writer: s.Raft.Writer, Tables: s.Raft.Tables, Last: s.Kafka.Last}.Keys()
}

// lacksKafkaState reports whether the state topic may have a later state that could not be read.
func (s Offsets) lacksKafkaState() bool { return s.Unread != nil && s.Delivery != config.Disabled }
