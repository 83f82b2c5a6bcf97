package connector

import (
	"cmp"
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// maxUncommittedCheck limits checkLastView while a Kafka transaction is open, as after a keyless table.
// A longer check is repeated after the commit.
const maxUncommittedCheck = 5 * time.Second

// newFinishFunc returns the [snapshot.Config.Finish] function for the view of b.
func (s *session) newFinishFunc(b startPoint) func(context.Context, bool) error {
	b.state.Position = currentPosition(b.snapshot.low)
	return func(ctx context.Context, uncommitted bool) error {
		if !uncommitted || s.out.guarantee.MayRepeat() {
			return s.checkLastView(ctx, &b)
		}
		limited, cancel := context.WithTimeout(ctx, min(maxUncommittedCheck, cmp.Or(s.cfg.TransactionTimeout/10, maxUncommittedCheck)))
		defer cancel()
		if err := s.checkLastView(limited, &b); err == nil || ctx.Err() != nil || limited.Err() == nil {
			return err
		}
		s.marks.DoubtSnapshot(b.snapshot.repair.Snapshot, "cdcd has not checked whether the table was replaced during its snapshot")
		b.snapshot.repair.unchecked = &b
		return nil
	}
}

// checkLastView calls checkSwaps for the view of b, after its last query.
func (s *session) checkLastView(ctx context.Context, b *startPoint) error {
	srv, info, err := b.reinspect(ctx, s.cfg.Source())
	if err != nil {
		return err
	}
	_ = srv.Close()
	if hasReached(b.snapshot.high.Position, info.Position) { // scanToView has read this far
		return nil
	}
	for _, session := range b.snapshot.sessions {
		_ = session.Close() // releases MariaDB's metadata locks
	}
	return s.checkSwaps(ctx, b, info, b.snapshot.hasTable)
}

// checkSwaps scans the binlog from b to its end in info, and warns of each rename to a name that a
// snapshot has read.
//
// If a table is replaced while a view is open, a query reads the new table as it was when the view was
// opened, which may be before an online schema change has filled it. The server reports no error, and
// the definition can be the same. So that a crash cannot lose the warning, every view is checked before
// the stored state moves past it: the last one by checkLastView, and an earlier one when the snapshot
// resumes.
func (s *session) checkSwaps(ctx context.Context, b *startPoint, info source.ServerInfo, wasRead func(schema.ID) bool) error {
	parser := newTracker(info)
	err := s.reader.scanDDL(ctx, b, info.Position, func(d schema.DDL) bool {
		for _, rename := range parser.Renames(d) {
			if wasRead(rename.To) {
				s.warnSwapped(rename.To)
			}
		}
		return false
	})
	if err == nil || !shouldAbortSnapshot(ctx, err) {
		return err
	}
	s.marks.Warn(s.log, mark.Of(mark.Incomplete, routing.SelectIDs(s.marks.Tables(), wasRead)...), "cannot check whether a table was replaced before a snapshot ended", zap.Error(err),
		zap.String("fix", "if a table was renamed during the snapshot, run cdcd verify --repair"))
	return nil
}

func (s *session) warnSwapped(id schema.ID) {
	s.marks.Warn(s.log, mark.Of(mark.Incomplete, id), "a table was replaced before a snapshot ended, so its topic may lack rows",
		zap.Stringer("table", id), zap.String("fix", "run cdcd verify --repair, or snapshot the table"))
}

// hasBegun reports whether a snapshot has read any part of one of its tables. The progress omits
// some finished tables.
func hasBegun(p *event.Progress, id schema.ID) bool {
	return !slices.ContainsFunc(p.Tables, func(t *event.TableProgress) bool { return t.ID == id && !t.Begun() })
}

// warnOmittedRows warns if the initial snapshot has left rows to the stream, which may now drop them.
func (s *session) warnOmittedRows(p *event.Progress) {
	keepsAllChanges := !publish.DropsChanges(&s.cfg) && s.cfg.Sources.Published() == nil
	if p == nil || keepsAllChanges {
		return
	}
	for _, v := range p.Views {
		if v.Drops == s.cfg.DropOptions() {
			continue
		}
		for _, id := range v.Omitted {
			s.marks.Warn(s.log, mark.Of(mark.Incomplete, id), "an option that drops changes was edited during the initial snapshot, so the topic of a table may lack rows",
				zap.Stringer("table", id), zap.String("fix", "snapshot the table again"))
		}
	}
}
