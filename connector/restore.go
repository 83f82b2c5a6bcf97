package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/binlog"
	"cdcd/connector/internal/detect"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/internal/server/monitor"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// The checks of a position report a [problem.Loss], and [loss.Decide] chooses the consequences.

// divergedError is the [binlog.ErrPurged] of a failover or a restored copy that has lost transactions.
type divergedError struct {
	missing position.Set
	kind    problem.Loss
	role    loss.Role
}

func (e divergedError) Error() string {
	return fmt.Sprintf("%v: it has continued without %s, which was read from the previous server", binlog.ErrPurged, e.missing)
}

func (e divergedError) Problem() problem.Kind {
	return problem.Kind{Code: "position.restored", Loss: e.kind, Advice: problem.StartOver("")}
}

func (divergedError) Unwrap() error { return binlog.ErrPurged }

// decideLoss applies [loss.Decide] to the error of a session.
func (r *runner) decideLoss(err error) loss.Decision {
	role := r.selector.Role()
	if diverged, ok := errors.AsType[divergedError](err); ok {
		diverged.role.Listed = role.Listed
		role = diverged.role
	}
	return loss.Decide(problem.Of(err).Loss, role)
}

// rejectDiverged replaces an ErrLagging if the server will never receive the missing transactions. It adds
// advice if the server is not receiving any.
func (t *translator) rejectDiverged(ctx context.Context, srv *source.Server, info source.ServerInfo, v position.Verdict, err error) error {
	if !errors.Is(err, source.ErrLagging) {
		return err
	}
	found := server.Server{Info: info, Replication: *monitor.CheckReplication(ctx, srv, info, &monitor.Config{Source: t.cfg.Source(), Filter: t.cfg.Filter})}
	kind, role := loss.Classify(v), found.Role()
	if kind == problem.Renumbered { // a dump would also fail with an ErrPurged
		replicates, queryErr := server.IsReplicating(ctx, srv, info) // it needs no privilege
		if queryErr != nil {
			return errors.Join(err, queryErr)
		}
		role.Replicating = replicates
	}
	switch {
	case loss.Decide(kind, role).Action != loss.Wait:
		return divergedError{v.Missing, kind, role}
	case kind == problem.Renumbered && !role.Member:
		return fmt.Errorf("%w. If this server was promoted, run STOP ALL SLAVES on it, because it has reused the sequence numbers of the missing transactions", err)
	case !role.Receives():
		return problem.Kind{Advice: problem.StartOver("If this server is the new primary and will never receive them,")}.Wrap(err)
	}
	return err
}

// markFailure marks all outputs if the error of a session shows that published changes were undone. The
// next session may find no evidence of that.
func (r *runner) markFailure(ctx context.Context, err error) {
	if reason := r.decideLoss(err).Mark; reason != "" && !problem.IsRetryable(err) {
		r.markAll(ctx, reason, describeLoss(problem.Of(err).Loss), r.status.lastState())
	}
}

// describeLoss returns the cause for a mark.
func describeLoss(l problem.Loss) string {
	causes := map[problem.Loss]string{
		problem.RolledBack: "the server rolled back a transaction whose rows were published",
		problem.Unlogged:   "the server may have accepted writes without logging them",
	}
	return cmp.Or(causes[l], detect.LostTransactions)
}

// markAll stores a mark of all outputs, even if the connector is stopping. It ignores the repetitions
// of a cause until a session has started.
func (r *runner) markAll(ctx context.Context, reason mark.Reason, cause string, after event.State) {
	if r.memory.marked == cause {
		return
	}
	r.memory.marked = cause
	r.connector.marks.Put(mark.After(after, mark.Output{}, reason, cause))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	_ = r.connector.marks.Flush(ctx) // Put has logged the mark, and a running recorder retries
}

const uncomparedCause = "cdcd cannot compare its position with the server's history, so a restore would go unnoticed"

// CheckUncompared is called before the stream follows a server whose history cannot be compared with a position.
// An error restarts the session.
func (t *checkedTracker) CheckUncompared(at event.Position) error {
	s := t.s
	if err := s.checkDefinitions(t.ctx, s.at, at, s.cfg.Filter.Table); err != nil {
		return err
	}
	if len(s.memory.contradicted) > 0 { // only a start can discard them
		return fmt.Errorf("%w: %s", errDefinitionRead, s.memory.contradicted[0])
	}
	detect.DoubtHistory(s.marks, at, uncomparedCause)
	return nil
}

const contradictedCause = "the server has another definition of the table, as after a restore or DDL that the binlog lacks"

// checkDefinitions marks the tables whose definitions at a position the server contradicts. Nothing else can
// reveal a restore if the position has nothing to compare.
func (s *session) checkDefinitions(ctx context.Context, b *startPoint, at event.Position, shouldKnow func(schema.ID) bool) error {
	ids, err := s.newChecker(b).FindContradicted(ctx, at, shouldKnow)
	if err != nil {
		return fmt.Errorf("%w: %w", errTableQuery, problem.Quote(err)) // the tailer must not reconnect for its cause
	}
	s.marks.Add(mark.Of(loss.MarkOf(problem.Contradicted), ids...).At(at.String()), contradictedCause)
	s.memory.contradicted = append(s.memory.contradicted, ids...)
	return nil
}

// forgetContradicted makes the tables that checkDefinitions has found unknown, so that their definitions are read
// from the server. It returns the entries for the schema history.
func (s *session) forgetContradicted(tracker *schema.Tracker) (entries []*schema.Table) {
	for _, id := range s.memory.contradicted {
		entry := &schema.Table{ID: id, Dropped: true, Unread: contradictedCause}
		tracker.Put(entry)
		entries = append(entries, entry)
	}
	return entries
}

// gainsFingerprint reports whether the stored position had no fingerprint before it was translated. The
// stream cannot notice that, and compares the server with itself.
func (s *session) gainsFingerprint(translated event.Position) bool {
	return s.plan.State.Position.Fingerprint == "" && translated.Fingerprint != ""
}

// markFirstFingerprint ignores the levels at which raft drops every fingerprint.
func (s *session) markFirstFingerprint(state event.State) {
	if s.out.hasLevel(offsets.Level4) {
		s.marks.Put(mark.After(state, mark.Output{}, loss.MarkOf(problem.Uncompared), uncomparedCause))
	}
}

// keepWitnesses returns a fingerprint without its first line, which identifies a binlog file.
func keepWitnesses(fingerprint string) string {
	if i := strings.IndexByte(fingerprint, '\n'); i >= 0 {
		return fingerprint[i:]
	}
	return ""
}
