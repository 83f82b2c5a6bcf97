//go:build !race

// The race detector would make this test many times slower. make test runs it without the detector.

package connector

import (
	"context"
	"errors"
	"io"
	"testing"

	"cdcd/binlog"
	"cdcd/connector/internal/pipeline"
	"cdcd/internal/suite/combination"
	"cdcd/schema"
)

// See package combination for the properties and the environment variables.
func TestCombination(t *testing.T) {
	t.Run("memory", func(t *testing.T) { combination.Run(t, runCombination) })
	t.Run("archive", func(t *testing.T) { combination.RunArchive(t, runCombination) })
}

// combinationStore is the part of a store that a pipeline uses.
type combinationStore struct {
	Store

	session *combination.Session
}

func (s combinationStore) PutTables(ctx context.Context, tables []*schema.Table) error {
	return s.session.PutTables(ctx, tables)
}

func (combinationStore) Flush(context.Context) error { return nil }

// runCombination follows [session.run], without the steps that need a server.
func runCombination(ctx context.Context, s *combination.Session) (err error) {
	c := testSession(s.Config, Deps{Store: combinationStore{session: s}, Metrics: NewMetrics("c", nil), Workers: 2})
	c.encoder = s.Encoder
	c.transactional.Store(true)
	if err := c.large.BeginSession(ctx, &c.cfg, c.deps.Metrics.large); err != nil {
		return err
	}
	if c.out, err = c.large.Wrap(legacySink{s.Sink}, true); err != nil {
		return err
	}
	if c.revisions, err = c.openRevisions(s.State); err != nil {
		return err
	}
	// Only a first session writes a heartbeat at once, and the clock never reaches another one.
	b := &startPoint{tracker: s.Tracker, state: s.State, initial: !s.Streamed}
	c.at = b
	if !s.Restart {
		b.definitions = &definitionRecorder{results: map[string]string{}}
		for id, create := range s.Definitions() {
			b.definitions.results[schema.ShowCreateTable(id)] = create
		}
		if err := c.publishInitialRecords(ctx, b); err != nil {
			return err
		}
		if err := s.Sink.Commit(ctx, b.state); err != nil {
			return err
		}
	}
	if err := c.checkMasks(s.Tracker.Tables()); err != nil {
		return err
	}
	if progress := b.state.Snapshot; progress != nil && !progress.Copied() {
		result, err := pipeline.Run(ctx, c.snapshotPipeline(s.Snapshot(c.snapshotsRows)))
		if !errors.Is(err, io.EOF) {
			return err
		}
		b.state = result.State
	}
	if !c.cfg.Snapshot.Streams() {
		return nil
	}
	changes := s.Binlog()
	if s.HasServer() {
		c.archive.BeginSession(ctx, c.cfg.Archive)
		defer c.archive.Close()
		b.tables, b.server = s.Tracker, b.state.Position.Server
		tailer, err := binlog.Open(ctx, c.binlogConfig(b))
		if err != nil {
			return err
		}
		defer tailer.Close()
		changes = s.Follow(ctx, tailer)
	}
	p, err := c.streamPipeline(ctx, changes)
	if err != nil {
		return err
	}
	if err := runToEnd(ctx, p); !errors.Is(err, io.EOF) {
		return err
	}
	return nil
}
