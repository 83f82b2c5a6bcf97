package connector

import (
	"context"
	"errors"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/source"
)

// explainSwitchover replaces the error for a purged position if a new MySQL server lacks only transactions of
// its own, as after a blue/green switchover. A reset can then skip those, instead of the whole binlog.
func (r *runner) explainSwitchover(ctx context.Context, login source.Config, err error) error {
	from := r.status.lastState().Position
	if !errors.Is(err, binlog.ErrPurged) || problem.Of(err).Loss != problem.Purged || r.cfg.Flavor != event.MySQL || from.GTIDs == nil || len(from.Prepared) > 0 {
		return err
	}
	srv, dialErr := source.Dial(ctx, login)
	if dialErr != nil {
		return err
	}
	defer func() { _ = srv.Quit() }()
	server, queryErr := binlog.Inspect(ctx, srv.Query, event.MySQL, position.Retained)
	v, continueErr := position.Continue(position.Need{From: from, MayLag: true}, &server, event.Position{})
	if queryErr != nil || continueErr != nil || v.Outcome != position.Purged || !server.Own(v.Start).Empty() || !v.Lost.Without(server.Own(v.Lost)).Empty() {
		return err
	}
	lost := v.Lost
	if gap, ok := errors.AsType[*archive.GapError](err); ok && gap.To.GTIDs != nil { // the archive has the later ones
		if missing, err := position.ParseSet(event.MySQL, gap.To.GTIDs.String()); err == nil {
			lost = lost.Without(lost.Without(missing))
		}
	}
	if lost.Empty() {
		return err
	}
	end := v.Start.Union(lost).String()
	return problem.Kind{
		Code:   "position.switchover",
		Advice: problem.Advise("Skip only those with %s, then run %s, because they may have changed captured tables", problem.ResetToPosition(end), problem.Repair()),
	}.Errorf("%w: it has all changes of the previous server, but has purged its own transactions %s, as after a blue/green switchover", binlog.ErrPurged, lost)
}
