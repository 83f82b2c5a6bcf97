package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/prune"
	"cdcd/internal/reset/rewind"
	"cdcd/internal/server"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// timeLike matches a date, with or without a time. A MariaDB GTID such as 2026-12-24 looks the
// same as a date, so a date alone matches only if it has a leading zero.
var timeLike = regexp.MustCompile(`^\d{4}-(\d\d?-\d\d?[Tt ]\d|0\d-\d\d$|\d\d-0\d$)`)

// IsTime reports whether t is meant as a time, even if it is malformed.
func (t Target) IsTime() bool { return timeLike.MatchString(string(t)) }

// Time parses t as an RFC 3339 time. The error does not quote t.
func (t Target) Time() (time.Time, error) {
	at, err := time.Parse(time.RFC3339, strings.ToUpper(strings.Replace(string(t), " ", "T", 1)))
	if err != nil {
		return at, errors.New("want an RFC 3339 time with a time zone, such as 2026-12-24T10:00:00Z or 2026-12-24T11:00:00+01:00")
	}
	return at, nil
}

// ResetPlan is the result of an offset reset that has not been stored yet.
type ResetPlan struct {
	State  event.State
	Tables []*schema.Table // entries to append to the schema history before State is stored
	// Committed is the version after which the schema history is deleted first, or 0 to keep it all.
	Committed schema.Version
	// Summary names the server that was used and, for a time, the first transaction. It may be "".
	Summary string
	// Archived is set by [Offsets.Move] if only the binlog archive has the position.
	Archived bool

	loss           problem.Loss // the loss at the position that the reset replaces
	omitsBranches  bool         // see [rewind.Result.OmitsBranches]; Summary reports it too
	fingerprintErr error        // a [binlog.ErrIncompleteFingerprint], which Summary reports too
}

// Rewind plans a reset to the first transaction, in binlog order, that committed at or after a
// time. It reads the server's whole binlog and, if that does not suffice, the whole archive. A
// refusal wraps [ErrNoReset] or [source.ErrNoPlace].
func (s Offsets) Rewind(ctx context.Context, cfg config.Config, level offsets.Level, history []*schema.Table, at time.Time) (ResetPlan, error) {
	return s.planRewind(ctx, cfg, level, rewind.Request{Time: at, History: history})
}

// Prove adds the table definitions and prepared XA branches of its position to a plan from
// [Offsets.Move]. If they cannot be proven, it only adds the reason to the summary, because
// such a reset is also the way to skip a transaction that cdcd cannot interpret.
func (s Offsets) Prove(ctx context.Context, cfg config.Config, level offsets.Level, history []*schema.Table, plan ResetPlan) (ResetPlan, error) {
	if !plan.Archived && s.lastState().Schema == 0 {
		return plan, nil
	}
	proven, err := s.planRewind(ctx, cfg, level, rewind.Request{Position: plan.State.Position, Archived: plan.Archived, History: history})
	if err == nil {
		proven.State.Signals = plan.State.Signals
		proven.Summary = strings.TrimSpace(plan.Summary + " " + proven.Summary)
		return proven, nil
	}
	if plan.Archived && errors.Is(err, binlog.ErrArchive) {
		return ResetPlan{}, fmt.Errorf("%w: %w", source.ErrNoPlace, err)
	}
	if archiveMayRecover := plan.Archived && problem.IsRetryable(err) && !errors.Is(err, ErrNoReset); archiveMayRecover || errors.Is(err, ledger.ErrExposed) || ctx.Err() != nil {
		return ResetPlan{}, err
	}
	reason := strings.NewReplacer(source.ErrNoPlace.Error()+": ", "", ErrNoReset.Error()+": ", "").Replace(err.Error())
	plan.Summary = strings.TrimSpace(plan.Summary + " Warning: the connector will use the current table definitions, and omit XA branches that were prepared before the position (" + reason + ").")
	return plan, nil
}

// planRewind completes and runs a request that has a target and a history.
func (s Offsets) planRewind(ctx context.Context, cfg config.Config, level offsets.Level, request rewind.Request) (ResetPlan, error) {
	last, err := s.stateToRewind(cfg, level, prune.Floor(request.History))
	if err != nil {
		return ResetPlan{}, err
	}
	probe, login, err := dialProbe(ctx, cfg, last.Position)
	if err != nil {
		return ResetPlan{}, err
	}
	defer probe.srv.Close()
	read, err := probe.validPositions(ctx, false, last.Position)
	if err != nil {
		return ResetPlan{}, err
	}
	lost := probe.findLoss(last.Position, read)
	if at := last.Position; len(read) == 0 && at.GTIDs != nil && probe.mayLag(probe.info, at) {
		return ResetPlan{}, fmt.Errorf("%w: the server has not reached the connector's position %s; wait for it, or discard that position with a reset to \"now\"", ErrNoReset, at)
	}
	// The connection is idle during the search and may time out, so all queries come first.
	state, _ := s.Reset("", event.Position{})
	if err := raiseRevision(ctx, probe.srv, &cfg, plan.CountsRevisions(level, s.Raft.State), &state); err != nil {
		return ResetPlan{}, err
	}
	if state.Signals, err = probe.signalsAfterReset(ctx, last, level, true); err != nil {
		return ResetPlan{}, err
	}
	tables, err := probe.listTablesToArchive(ctx)
	if err != nil {
		return ResetPlan{}, err
	}
	request.Server, request.Binlog, request.Archive, request.Version = probe.srv, probe.fingerprintConfig(probe.srv, probe.info), cfg.Archive, last.Schema
	request.NewTracker = func() *schema.Tracker { return newTracker(probe.info, trackerOptions(&cfg)...) }
	request.Binlog.Capture = cfg.Filter.Table
	if len(read) > 0 {
		request.Read = last.Position
	}
	found, err := rewind.Plan(ctx, request)
	if err != nil {
		return ResetPlan{}, err
	}
	switch err := ledger.Reset(newLedgerConfig(ctx, probe.cfg, &probe.info, func() bool { return level >= offsets.Level5 }), request, &found); {
	case errors.Is(err, errTableQuery): // a retry may succeed
		return ResetPlan{}, err
	case err != nil:
		return ResetPlan{}, fmt.Errorf("%w: %w", ErrNoReset, err)
	}
	if len(read) == 0 && level >= offsets.Level3 { // without a position, every existing signal is old
		state.Signals.Handled = []event.Position{found.End}
	}
	state.Position, state.Schema = found.Position, found.Version
	if !isUndone(lost) {
		request.Binlog.Start = request.Read
	}
	state.Position.Fingerprint, err = binlog.Fingerprint(ctx, request.Binlog, probe.info.Position)
	if err != nil && !errors.Is(err, binlog.ErrIncompleteFingerprint) {
		return ResetPlan{}, err
	}
	if lost == problem.Uncompared { // a new fingerprint would hide that from the stream
		state.Position.Fingerprint = keepWitnesses(last.Position.Fingerprint)
	}
	result := ResetPlan{State: state, Tables: found.Tables, fingerprintErr: err, loss: lost, omitsBranches: found.OmitsBranches}
	switch {
	case request.Position.IsZero():
		result.Summary = cmp.Or(describeArchived(found, tables), describeServer(login)) + " " + summarizeRewind(found, last.Signals)
	case request.Archived: // Move has described the origin; without an archive, the REST API responds as Kafka Connect does
		result.Summary = summarizeRewind(found, last.Signals)
	}
	result.Summary = strings.TrimSpace(result.Summary + result.describeRisks())
	return result, nil
}

// describeRisks returns the warnings of a rewind, each with a leading space.
func (p ResetPlan) describeRisks() (warnings string) {
	if p.fingerprintErr != nil {
		warnings += " Warning: a restored primary may go undetected until the connector has read one of its transactions (" + p.fingerprintErr.Error() + ")."
	}
	if p.omitsBranches {
		warnings += " Warning: the connector will omit XA branches that were prepared before the position."
	}
	return warnings
}

// listTablesToArchive returns the captured tables, or nothing if the archive is off.
func (s *serverProbe) listTablesToArchive(ctx context.Context) ([]schema.ID, error) {
	if s.cfg.Archive == nil {
		return nil, nil
	}
	return server.ListTables(ctx, s.srv, func(id schema.ID) bool { return s.cfg.Filter.Table(id) && !s.cfg.Filter.Signals(id) })
}

// describeArchived returns "" unless only the archive has the position. It names the tables that
// the filter of a later segment excluded.
func describeArchived(found rewind.Result, tables []schema.ID) string {
	const text, maxNames = "The position was found in the binlog archive.", 20
	var filters []*config.Filter
	for _, o := range found.Origins {
		filter, _ := config.ParseLists(o.Lists) // unreadable lists may have excluded any table
		filters = append(filters, filter)
	}
	var names []string
	for _, id := range tables {
		if slices.ContainsFunc(filters, func(f *config.Filter) bool { return f == nil || !f.Table(id) }) {
			names = append(names, id.String())
		}
	}
	switch {
	case len(filters) == 0:
		return ""
	case len(names) == 0:
		return text
	case len(names) > maxNames:
		names = append(names[:maxNames], fmt.Sprintf("%d more tables", len(names)-maxNames))
	}
	return text + " Warning: part of the archive was written with table lists that exclude " + strings.Join(names, ", ") + ", so their changes may be missing. " +
		"Take a snapshot of these tables."
}

func summarizeRewind(found rewind.Result, pending *event.Signals) string {
	text := "The stored table definitions are kept, and the skipped DDL is applied to them."
	if found.Transaction != "" {
		text = fmt.Sprintf("The first transaction is %s, committed at %s.", found.Transaction, found.Committed.UTC().Format(time.RFC3339Nano))
	}
	if pending != nil && len(pending.Tables)+len(pending.Blocking) > 0 {
		text += " Unfinished signal snapshots restart."
	}
	return text
}

// stateToRewind returns the connector's current state, or an error if it cannot be rewound. floor is
// that of raft's schema history.
func (s Offsets) stateToRewind(cfg config.Config, level offsets.Level, floor schema.Version) (event.State, error) {
	last, err := s.Next()
	if err != nil && !s.Raft.State.Position.IsZero() { // like a reset to "last", this resolves a conflict with Kafka
		last, err = s.Raft.State, nil
	}
	switch mode := cfg.Snapshot; {
	case s.lacksKafkaState():
		err = fmt.Errorf("cannot read the stored position from Kafka: %w", s.Unread)
	case err != nil:
	case s.Raft.Tables < last.Schema, s.Delivery != config.Disabled && s.Raft.Tables < s.kafkaState().Schema, cmp.Or(last.Schema, s.Raft.Tables) < floor:
		err = fmt.Errorf("table definitions in the Kafka state topic are missing from raft; start connector %s once to restore them", s.Connector)
	case mode.Copies(true, false) || mode.Recovers() || !mode.Streams():
		err = errors.New("this snapshot.mode does not resume streaming with the stored position and definitions; set it to initial or no_data first")
	case !last.Snapshot.IsComplete():
		err = errors.New("the initial snapshot is incomplete; let it finish first")
	case level < offsets.Level3 && cfg.Signals.Source && cfg.Signals.Table != (schema.ID{}):
		err = errors.New("nodes of an earlier release would run the old rows of the signal table again; upgrade all nodes and run cdcd cluster finalize")
	}
	if err != nil {
		return last, fmt.Errorf("%w: %w", ErrNoReset, err)
	}
	return last, nil
}

// Move plans a reset to [ToLast], [ToNow], a GTID set or file:offset. Except for ToLast, the connector loads
// the server's current table definitions when it starts there, unless [Offsets.Prove] adds them.
func (s Offsets) Move(ctx context.Context, cfg config.Config, level offsets.Level, to Target) (ResetPlan, error) {
	if to == ToNow || to == ToLast {
		return s.planWithRestoreCheck(ctx, cfg, to)
	}
	position, err := binlog.ParsePosition(cfg.Flavor, string(to))
	if err != nil {
		return ResetPlan{}, err
	}
	last := s.lastState()
	probe, login, err := dialProbe(ctx, cfg, last.Position)
	if err != nil {
		return ResetPlan{}, fmt.Errorf("verify position %s on the server: %w", position, err)
	}
	defer probe.srv.Close()
	var plan ResetPlan
	if cfg.Servers != nil && position.GTIDs == nil {
		if err := probe.checkStoredServer(ctx, last.Position); err != nil {
			return ResetPlan{}, err
		}
		plan.Summary = describeServer(login)
	}
	tables, err := probe.listTablesToArchive(ctx)
	if err != nil {
		return ResetPlan{}, err
	}
	found, err := rewind.Locate(ctx, login, cfg.Archive, string(to))
	if err != nil {
		if _, notDate := time.Parse(time.DateOnly, string(to)); notDate == nil {
			err = fmt.Errorf("%w (%s is a MariaDB GTID; for that date, use %[2]sT00:00:00Z)", err, to)
		}
		return ResetPlan{}, err
	}
	plan.Archived, plan.Summary = len(found.Origins) > 0, cmp.Or(describeArchived(found, tables), plan.Summary)
	plan.State, err = s.Reset(to, found.Position)
	if err != nil || last.Position.IsZero() {
		return plan, err
	}
	if last.Schema == 0 { // an operator set this position, and the connector has not read up to it
		last.Position = event.Position{}
	}
	read, err := probe.validPositions(ctx, false, last.Position)
	if err != nil {
		return plan, err
	}
	plan.loss = probe.findLoss(last.Position, read)
	// Outside a list, another MariaDB server may be unrelated and reuse the sequence numbers.
	plan.State.Signals, err = probe.signalsAfterReset(ctx, last, level, cfg.Servers != nil || cfg.Flavor == event.MySQL)
	return plan, err
}

// checkStoredServer returns an error unless the probe is connected to the server of the stored
// position. MariaDB servers may share a server_id, so their binlog must match the position too.
func (s *serverProbe) checkStoredServer(ctx context.Context, stored event.Position) (err error) {
	same := stored.Server == s.info.ServerID
	if same && s.info.Flavor == event.MariaDB {
		same, err = source.HasOffset(ctx, s.srv, s.info, stored)
		same = same && stored.File != ""
	}
	if !problem.Of(err).Loss.LacksPosition() && (err != nil || same) {
		return err
	}
	return fmt.Errorf("%w: with a server list, a file and offset refer to the server of the stored position, which is unknown or unreachable; specify a time or a GTID set", ErrNoReset)
}

func describeServer(login source.Config) string {
	return fmt.Sprintf("The position was found on server %s.", login.Address())
}

// serverProbe is the connection on which a reset checks positions.
type serverProbe struct {
	translator
	srv  *source.Server
	info source.ServerInfo
}

// dialProbe returns a probe and the settings of its connection,
// which the caller must close. With a server list, it prefers the server of the given position.
func dialProbe(ctx context.Context, cfg config.Config, at event.Position) (*serverProbe, source.Config, error) {
	login, err := cfg.Source().Choose(ctx, at.Server)
	if err != nil {
		return nil, login, err
	}
	srv, info, err := inspectServer(ctx, login)
	if err != nil {
		return nil, login, err
	}
	if err := checkServer(info, &cfg); err != nil {
		return nil, login, errors.Join(err, srv.Close())
	}
	cfg.Host, cfg.Port, cfg.Servers = login.Host, login.Port, login.List
	return &serverProbe{translator{cfg: &cfg}, srv, info}, login, nil
}

// signalsAfterReset returns the signal state with which no signal runs twice.
func (s *serverProbe) signalsAfterReset(ctx context.Context, last event.State, level offsets.Level, keepAhead bool) (_ *event.Signals, err error) {
	signals := new(*cmp.Or(offsets.Rebase(last, last.Position, offsets.Moved).Signals, &event.Signals{}))
	if level >= offsets.Level3 {
		if added := publish.UnfinishedBackfills(s.cfg.Format.Contracts, last.Snapshot); len(added) > 0 {
			signals = signals.WithBackfill(added...)
		}
		signals.Handled, err = s.validPositions(ctx, keepAhead, slices.Concat(signals.Handled, signals.Published, []event.Position{last.Position})...)
		signals.Published = nil
	}
	return signals, err
}

// validPositions returns the positions that the server has reached. It omits those that belong
// to another binlog, in which the same GTIDs or offsets may identify other transactions. With
// keepAhead, it also returns the positions of another server that this one has yet to reach.
func (s *serverProbe) validPositions(ctx context.Context, keepAhead bool, positions ...event.Position) (valid []event.Position, err error) {
	for _, p := range positions {
		if p.IsZero() || p.Flavor != s.info.Flavor {
			continue
		}
		err = s.checkReached(ctx, p)
		if keptAhead := keepAhead && errors.Is(err, source.ErrLagging) && s.mayLag(s.info, p); err == nil || keptAhead {
			valid = append(valid, p)
		} else if !problem.Of(err).Loss.LacksPosition() && !errors.Is(err, source.ErrLagging) {
			return nil, err
		}
	}
	return valid, nil
}

// findLoss returns the loss of a position that is about to be discarded. It includes the transactions that the
// connector may have published before a rewind to p. valid is the last result of validPositions, which is for p.
func (s *serverProbe) findLoss(p event.Position, valid []event.Position) problem.Loss {
	switch {
	case p.IsZero():
	case len(valid) == 0, binlog.LacksWitness(s.info.Position, p):
		return problem.Abandoned
	case !s.compared:
		return problem.Uncompared
	}
	return problem.NoLoss
}

// isUndone reports whether the result of findLoss means that the topics have changes that the server lacks.
func isUndone(kind problem.Loss) bool { return loss.MarkOf(kind) == mark.Source }

// checkReached returns nil if the server has the transactions that were read before p.
func (s *serverProbe) checkReached(ctx context.Context, p event.Position) error {
	foreignOffset, lostGTIDs := p.GTIDs == nil && p.Server != s.info.ServerID, p.GTIDs != nil && s.info.Position.GTIDs == nil
	if foreignOffset || lostGTIDs {
		return ErrOtherServer
	}
	hasOffset, err := source.HasOffset(ctx, s.srv, s.info, p)
	if err == nil {
		_, err = s.verifyReached(ctx, s.srv, s.info, position.Need{From: p, MayLag: true, Verified: hasOffset && p.File != ""})
	}
	return err
}

// restoreCheckTimeout limits how long an unavailable server delays a reset to "now" or "last". It exceeds
// the wait for lost GTIDs in [source.CheckNeed], but not that for a stalled commit.
const restoreCheckTimeout = 5 * time.Second

// planWithRestoreCheck plans a reset to "now" or "last". Only the position that it discards may reveal a restore, so
// the plan records whether the server lacks that position, if the server responds.
func (s Offsets) planWithRestoreCheck(ctx context.Context, cfg config.Config, to Target) (plan ResetPlan, err error) {
	last := s.lastState()
	if plan.State, err = s.Reset(to, event.Position{}); err != nil || last.Schema == 0 {
		return plan, err
	}
	if kept, _ := position.Covers(plan.State.Position, last.Position); to == ToLast && kept {
		return plan, nil
	}
	ctx, cancel := context.WithTimeout(ctx, restoreCheckTimeout)
	defer cancel()
	if probe, _, dialErr := dialProbe(ctx, cfg, last.Position); dialErr == nil {
		defer probe.srv.Close()
		read, queryErr := probe.validPositions(ctx, false, last.Position)
		if queryErr == nil {
			plan.loss = probe.findLoss(last.Position, read)
		}
	}
	return plan, nil
}
