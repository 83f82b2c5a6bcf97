package plan

import (
	"cmp"
	"fmt"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/schema"
)

// These errors mean that the cluster's level cannot store what the configuration needs.
var (
	// ErrNoContracts rejects contracts that an older node has accepted. That node ignores them, so
	// their topics would miss the changes that it reads after their backfill.
	ErrNoContracts = problem.Kind{Code: "upgrade.contracts", Retry: problem.Always, Class: problem.Cluster}.
			New("cdcd.contracts requires release 0.3 on all nodes; upgrade them and run cdcd cluster finalize")
	ErrNoRevisions = problem.Kind{Code: "upgrade.revisions", Retry: problem.Always, Class: problem.Cluster}.
			New("cdcd.revision.headers requires release 0.2 on all nodes; upgrade them and run cdcd cluster finalize")
	ErrNoMessageIDs = problem.Kind{Code: "upgrade.message-ids", Retry: problem.Always, Class: problem.Cluster}.
			New("the connector's sink requires release 0.3 on all nodes; upgrade them and run cdcd cluster finalize")
)

// ErrNoReset means that a command or snapshot.mode cannot be applied to the stored state.
var ErrNoReset = problem.New("state.cannot-set", "cannot set the connector's state")

// Input holds everything that determines a start.
type Input struct {
	Config    *config.Config
	Stored    Stored
	Memory    Memory
	Guarantee Guarantee
	Level     offsets.Level
	Clustered bool   // the store is a raft cluster
	Earliest  bool   // the connector only inspects a binlog
	Epoch     string // an unused epoch of message ids
}

// Memory holds the results of a connector's earlier sessions in this process. A crash clears it.
type Memory struct {
	Started      bool // a session has committed its start
	PositionLost bool // the server lacks the stored position, and snapshot.mode starts over
	// ExactProgress is set if the initial snapshot's last view expired between tables, and the stored
	// progress covers all published rows.
	ExactProgress bool
	LastView      View
	Acknowledged  event.State // the last state that a deduplicating sink has committed
}

// View describes the read view from which a snapshot has published rows.
type View struct {
	Replays    bool // see [Plan.Replays]
	Position   event.Position
	RowsBefore int64 // the rows that earlier views have read
}

// Action is the way in which a session obtains its position and table definitions.
type Action uint8

// The actions of a start.
const (
	Initialize     Action = iota // take both from the server, with a snapshot if the mode has one
	ReloadTables                 // keep the position, and load the definitions from the server
	Resume                       // keep both
	ResumeSnapshot               // keep both, and finish the initial snapshot in a new view
	Inspect                      // read the oldest binlog file, and load definitions on demand
)

// Plan describes the start of a session.
type Plan struct {
	Action Action
	// Stored is the stored state, with the session's key encoding and message epoch. State is the
	// part of it that the action keeps.
	Stored, State event.State
	// Required is the state from which a server of a list must be able to continue.
	Required event.State
	// History is the version up to which the schema history is kept. It is read from the state topic
	// if it exceeds InRaft.
	History, InRaft schema.Version
	// LastRun is the version with the lists and contracts of the connector's last run, or 0 for the newest.
	LastRun schema.Version

	LegacyKeys      bool // record keys are encoded as in cdcd 0.2
	NewEpoch        bool // a new epoch of message ids begins
	CountsRevisions bool // the revision counter advances, so that cdcd.revision.headers can be turned on again
	MustStore       bool // State must be committed even if the stream is idle
	RewritesTables  bool // the state topic may lack the schema history
	AbortsSnapshot  bool // an unfinished initial snapshot is discarded
	RepeatsSnapshot bool // a usable position is discarded, as with snapshot.mode=always
	SkipsSnapshot   bool // the SKIPPED notification is due
	SetByOperator   bool // an operator has set the position, so no snapshot precedes the stream

	// Replays is set if the sink may have rows that the initial snapshot's progress lists as unread.
	Replays bool
	// PreviousView is the position of the snapshot's last view if the progress has an earlier one,
	// because the cluster cannot store [event.Progress.Replay]. It may be nil.
	PreviousView *event.Position
}

// Make returns the plan of a start, or an error if the connector must not start.
func Make(in Input) (Plan, error) {
	p := Plan{Stored: in.restoreProgress(), InRaft: in.Stored.Tables, CountsRevisions: in.Config.Revisions}
	if in.Clustered {
		p.CountsRevisions = CountsRevisions(in.Level, p.Stored)
	}
	if err := in.checkAllowed(p); err != nil {
		return Plan{}, err
	}
	discards := in.discardsPosition(p.Stored)
	keysChanged := p.chooseKeys(in)
	p.chooseEpoch(in, discards)
	// Without a position in raft, an idle connector would seem never to have run.
	onlyInKafka := in.Stored.Raft.Position.IsZero()

	p.State, p.Required = p.Stored, p.Stored
	if finished := !in.Config.Snapshot.Streams() && p.Stored.Snapshot.IsComplete(); finished || discards {
		p.Required = event.State{Position: event.Position{Server: p.Stored.Position.Server}}
	}
	switch {
	case in.Earliest:
		p.Action = Inspect
	case discards:
		p.AbortsSnapshot, p.RepeatsSnapshot = !p.Stored.Snapshot.IsComplete(), !in.Memory.PositionLost
		p.planLoad(in, offsets.Rebase(p.Stored, event.Position{}, offsets.Discarded))
	case !isResumable(p.Stored), in.recovers():
		p.planLoad(in, offsets.Rebase(p.Stored, p.Stored.Position, offsets.Reloaded))
	default:
		p.MustStore = keysChanged || p.NewEpoch || onlyInKafka
		p.planResume(in)
	}
	return p, nil
}

// CountsRevisions reports whether a cluster can store the revision counter after a state.
func CountsRevisions(level offsets.Level, state event.State) bool {
	return level >= offsets.Level2 || state.Revision != 0
}

// StartsWithSnapshot reports whether a connector's next run begins as a new connector does. An
// unfinished snapshot does not count, because it resumes with its original table list.
func StartsWithSnapshot(cfg *config.Config, stored event.State) bool {
	return stored.Position.IsZero() || Input{Config: cfg}.discardsPosition(stored)
}

// isResumable reports whether a state has a position and its table definitions. It is false at a
// first start, and after a reset that could not prove the definitions.
func isResumable(s event.State) bool { return !s.Position.IsZero() && s.Schema != 0 }

func (in Input) isFinalized() bool { return in.Level >= offsets.Level3 }

// recovers reports whether snapshot.mode=recovery applies. A retry does not repeat it.
func (in Input) recovers() bool {
	return in.Config.Snapshot.Recovers() && !in.Memory.Started && !in.Earliest
}

// discardsPosition reports whether snapshot.mode replaces the stored position with a new snapshot.
func (in Input) discardsPosition(s event.State) bool {
	repeatsSnapshot := in.Config.Snapshot.Copies(true, false) && !in.Memory.Started && s.Snapshot.IsComplete()
	return isResumable(s) && (in.Memory.PositionLost || repeatsSnapshot)
}

func (in Input) checkAllowed(p Plan) error {
	switch {
	case len(in.Config.Format.Contracts) > 0 && !in.isFinalized():
		return ErrNoContracts
	case in.Config.Revisions && !p.CountsRevisions:
		return ErrNoRevisions
	case in.Guarantee.NeedsMessageIDs() && !in.isFinalized():
		return ErrNoMessageIDs
	case in.recovers() && p.Stored.Position.IsZero():
		return fmt.Errorf("%w: snapshot.mode=recovery requires a stored position, but there is none; set another mode", ErrNoReset)
	case in.recovers() && isResumable(p.Stored) && !p.Stored.Snapshot.IsComplete():
		return fmt.Errorf("%w: snapshot.mode=recovery cannot resume an incomplete snapshot; set snapshot.mode=initial", ErrNoReset)
	}
	return nil
}

// restoreProgress returns the stored state. If this process committed it to a deduplicating sink, it
// restores the row keys: such a sink ends the session at every disconnect, so a large table might
// never finish.
func (in Input) restoreProgress() event.State {
	state, own := in.Stored.State, in.Memory.Acknowledged
	if state.MessageEpoch == "" || own.MessageEpoch != state.MessageEpoch || own.N != state.N {
		return state
	}
	state.Signals = own.Signals
	if len(in.Config.Format.Contracts) == 0 { // Progress.Replay would miss a contract's moved rows
		state.Snapshot = own.Snapshot
	}
	return state
}

// chooseKeys selects the encoding of record keys, and reports whether cdcd.key.compatibility has
// changed it. Until the cluster is finalized, the connector may still move to a node of cdcd 0.2.
func (p *Plan) chooseKeys(in Input) (changed bool) {
	p.Stored.Keys = in.Stored.recordedKeys()
	if in.isFinalized() {
		p.Stored.Keys = cmp.Or(in.Config.Keys, in.Stored.Keys())
		changed = p.Stored.Keys != in.Stored.Keys()
	}
	p.LegacyKeys = p.Stored.Keys != event.DebeziumKeys || in.Config.Keys == event.LegacyKeys
	return changed
}

func (p *Plan) chooseEpoch(in Input, discardsPosition bool) {
	switch {
	case !in.Guarantee.NeedsMessageIDs():
		p.Stored.MessageEpoch, p.Stored.Marks = "", ""
	case p.Stored.MessageEpoch == "" || discardsPosition:
		p.Stored.MessageEpoch, p.Stored.Marks, p.NewEpoch = in.Epoch, "", true
	}
}

// planLoad plans a start that loads the table definitions from the server. They are numbered above
// all versions in raft and the state topic.
func (p *Plan) planLoad(in Input, state event.State) {
	p.State = state
	if !state.Position.IsZero() {
		p.Action, p.SetByOperator = ReloadTables, p.Stored.Schema == 0
	}
	var inKafka schema.Version
	if last := in.Stored.Last; last != nil {
		inKafka = last.State.Schema
	}
	if p.Stored.N > 0 { // otherwise any history is left over from an interrupted first start
		p.History = max(p.InRaft, inKafka)
	}
	p.LastRun = p.Stored.Schema
	if in.Guarantee.StoresState() { // a reset may have cleared the version
		p.LastRun = cmp.Or(p.LastRun, inKafka)
	}
}

func (p *Plan) planResume(in Input) {
	p.History, p.RewritesTables = p.State.Schema, in.Stored.differsFromKafka()
	if p.State.Snapshot.IsComplete() {
		p.Action, p.SkipsSnapshot = Resume, !in.Memory.Started
		return
	}
	p.Action, p.Replays = ResumeSnapshot, in.mustReplay()
	if last := in.Memory.LastView; last.Replays && !in.isFinalized() && p.State.Snapshot.Rows > last.RowsBefore {
		p.PreviousView = &last.Position // otherwise each new view would restart a table for the same DDL
	}
}

// mustReplay returns [Plan.Replays]. Only progress that was committed together with its rows is exact.
// Raft's copy is not: it has no row keys, and may be older than the sink's records.
func (in Input) mustReplay() bool {
	switch {
	case in.Memory.LastView.Replays:
		return true
	case in.Guarantee.MayRepeat():
		return !in.Memory.ExactProgress
	}
	return in.Stored.UnfencedSnapshot
}
