package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"time"

	"cdcd/connector/property"
)

// cleanupTimeout limits how long an unresponsive target can delay a rollback.
const cleanupTimeout = 20 * time.Second

func (m *move) apply(ctx context.Context, next stage) error {
	if next == loadStage {
		original := m.originalState()
		if err := m.handOver(ctx, original); err != nil {
			return errors.Join(err, m.rollBack(ctx, original))
		}
		m.moved = append(m.moved, m.target.name)
	}
	// Even a failed resume request may have taken effect, so the source must now stay stopped.
	if err := m.startTarget(ctx, next); err != nil {
		return fmt.Errorf("%w\n%s may have published records, so do not resume the connector on %s. Fix the cause and run this command again, or move back with:\n  %s",
			err, m.target.label, m.source.label, m.describeMoveBack())
	}
	if m.ToDebezium {
		m.note(Warning, "update your connector file from %s on %s; applying the old file would undo the differences above, which can corrupt keys and values", m.target.path("config"), m.target.label)
	} else if m.WriteDir == "" {
		m.note(Warning, "to save the connector's file, run this command again with --write DIR; applying the old file would undo the differences above, which can corrupt keys and values")
	}
	state := "is stopped"
	if m.Export != nil && m.Export.Deleted {
		state = "you have confirmed its deletion"
	}
	m.note(Result, "runs on %s, and %s on %s. To move back: %s", m.target.label, state, m.source.label, m.describeMoveBack())
	return nil
}

func (m *move) describeMoveBack() string {
	if m.Export != nil {
		return `the steps under "Back without the REST API" in docs/guides/moving.md`
	}
	command := m.ReverseCommand(m.source.name)
	if m.ToDebezium && len(namesWithReferences(m.config)) > 0 {
		command += " --allow-references"
	}
	if m.AllowRecordChanges {
		command += " --allow-record-changes"
	}
	return command
}

// originalState returns the source's state before the move, which an earlier run may have begun.
func (m *move) originalState() string {
	switch m.source.status.Connector.State {
	case stopped:
		return cmp.Or(m.target.config[sourceStateProperty], stopped)
	case paused:
		return paused
	}
	return running
}

func (m *move) loadingConfig(sourceState string) property.Map {
	props := maps.Clone(m.config)
	m.direction.disableStreaming(props)
	props[sourceStateProperty] = sourceState
	return props
}

// handOver stops the source, and leaves the target stopped and ready to continue at its offset.
func (m *move) handOver(ctx context.Context, original string) error {
	announced := m.staleOffset // the plan has announced its duplicates
	m.note(Step, "configuring the stopped connector on %s", m.target.label)
	if err := m.target.configureStopped(ctx, m.loadingConfig(original)); err != nil {
		return err
	}
	if err := m.origin.setState(ctx, stopped); err != nil {
		return err
	}
	at, err := m.origin.readOffset(ctx)
	if err != nil {
		return err
	}
	b, err := m.checkOffset(ctx, at)
	if err != nil {
		return err
	}
	start := b.start
	later, err := m.readLaterOffset(ctx, start) // an offset outlives a deleted connector
	if err != nil {
		return err
	}
	if !later.isZero() {
		announced = true
		m.note(Duplicates, "every change up to %s, the offset of an earlier connector with this name on %s", later, m.target.label)
	}
	if err := m.loadDefinitions(ctx, start); err != nil {
		return err
	}
	if b, err = m.checkOffset(ctx, at); err != nil { // DDL may have run during the load
		return err
	}
	if err := m.checkSourceUnchanged(ctx, at); err != nil {
		return err
	}
	if !announced || b.repeated != nil {
		m.note(Duplicates, "%s", b.describeDuplicates())
	}
	return m.direction.finishLoading(ctx, start)
}

func (m *move) loadDefinitions(ctx context.Context, at offset) error {
	m.note(Step, "loading the table definitions on %s for the final offset %s", m.target.label, at)
	if err := m.target.setOffset(ctx, m.prefix, at); err != nil {
		return err
	}
	if err := m.target.leaveStopped(ctx, "resume"); err != nil {
		return err
	}
	if err := m.target.waitForTask(ctx, "load the table definitions", func(status) (bool, error) { return m.direction.hasLoaded(ctx) }); err != nil {
		return err
	}
	return m.target.stop(ctx)
}

// checkSourceUnchanged detects an operator that resumed the source, and a late offset commit.
func (m *move) checkSourceUnchanged(ctx context.Context, at offset) error {
	if err := m.recheckExport(ctx); err != nil { // first, because it may wait
		return err
	}
	if err := m.observeAgain(ctx); err != nil {
		return err
	}
	now, err := m.origin.readOffset(ctx)
	if err == nil && (now.String() != at.String() || !m.source.status.isStopped()) {
		err = fmt.Errorf("the connector on %s ran after it was stopped; suspend any operator that manages it, and retry", m.source.label)
	}
	return err
}

// rollBack restores the source, even after an interrupt. The target is stopped or has a loading
// configuration, so this is safe even if the target is unreachable.
func (m *move) rollBack(ctx context.Context, original string) error {
	m.note(Step, "rolling back")
	ctx = context.WithoutCancel(ctx)
	m.cleanUpTarget(ctx, m.target.stop)
	if original != stopped {
		if err := m.origin.setState(ctx, original); err != nil {
			return fmt.Errorf("cannot restore the connector on %s; resume it there, or run this command again: %w", m.source.label, err)
		}
		// A later run must not mistake a deliberate stop of the source for its own.
		m.cleanUpTarget(ctx, func(ctx context.Context) error { return m.target.configureStopped(ctx, m.loadingConfig(stopped)) })
	}
	if m.target.config != nil {
		m.note(Warning, "do not resume the connector on %s, whose configuration may be temporary; run this command again, or delete that connector", m.target.label)
	}
	if m.Export != nil {
		m.note(Result, "not moved; check whether the connector runs on %s, because --from-file cannot stop or resume it", m.source.label)
	} else {
		m.note(Result, "not moved; the connector is %s on %s", strings.ToLower(original), m.source.label)
	}
	return nil
}

func (m *move) cleanUpTarget(ctx context.Context, step func(context.Context) error) {
	if m.target.config == nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, cleanupTimeout)
	defer cancel()
	if err := step(ctx); err != nil {
		m.note(Warning, "cannot reset the connector on %s, which publishes nothing: %v", m.target.label, err)
	}
}

// startTarget resumes the target, and waits until it has published the captured changes that are
// in the binlog now.
func (m *move) startTarget(ctx context.Context, next stage) error {
	if next != catchUpStage {
		m.note(Step, "resuming the connector on %s", m.target.label)
		if err := m.target.request(ctx, "resume"); err != nil {
			return err
		}
	} else if m.target.status.hasFailed() {
		m.note(Step, "restarting the failed connector on %s", m.target.label)
		if err := m.target.call(ctx, http.MethodPost, m.target.path("restart?includeTasks=true&onlyFailed=true"), nil, nil); err != nil {
			return err
		}
	}
	at, err := m.target.readOffset(ctx, m.prefix)
	if err != nil {
		return err
	}
	b, err := m.db.readBacklog(ctx, at)
	if err != nil {
		return err
	}
	m.note(Step, "waiting for %s to reach %s:%d", m.target.label, b.end.File, b.end.Offset)
	return m.target.waitForTask(ctx, "catch up", func(st status) (bool, error) {
		if b.last == nil || !st.hasTask(running) {
			return st.hasTask(running), nil
		}
		at, err := m.target.readOffset(ctx, m.prefix)
		if err != nil {
			return false, err
		}
		return m.direction.hasPublished(at, b.last)
	})
}
