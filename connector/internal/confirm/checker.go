package confirm

import (
	"context"
	"errors"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/source"
)

// Checker compares the definitions of one session with the server.
type Checker struct {
	Source     source.Config
	Binlog     binlog.Config // its Capture selects the tables to check
	Tracker    *schema.Tracker
	NewTracker func() *schema.Tracker
	Encoder    *format.Encoder
	Logger     *zap.Logger
	Marks      *mark.Recorder
	// IsSameServer reports whether a connection has reached the session's server.
	IsSameServer func(source.ServerInfo) bool
	// IsPermanent reports whether a retry cannot fix an error.
	IsPermanent func(error) bool

	namedUntil event.Position // the unread rows before this position have column names

	alteredDatabases []string                  // the databases whose character set the stream has changed
	open             map[schema.ID][]ambiguity // the ambiguities that later DDL has hidden
	unread           unreadDDL
}

// dropPermanent returns err only if a retry may help.
func (c *Checker) dropPermanent(err error) error {
	if err == nil || c.IsPermanent(err) {
		return nil
	}
	return err
}

// findLaterDDL returns the first statement since a position that may have changed each table, apart from
// the transaction except. The search ends when it has found one for every required table. complete is
// true if it reached the end of the binlog, so that the other tables are unchanged.
func (c *Checker) findLaterDDL(ctx context.Context, srv *source.Server, since event.Position, except string, ids, required []schema.ID) (
	first map[schema.ID]*schema.DDL, complete bool, err error,
) {
	first = map[schema.ID]*schema.DDL{}
	_, err = c.surveyLater(ctx, srv, since, func(g *binlog.Group) bool {
		for _, d := range g.DDL {
			for _, id := range ids {
				if first[id] == nil && d.Group != except && schema.Touches(d, c.Binlog.Flavor.Dialect(), id) {
					first[id] = new(d)
				}
			}
		}
		return !slices.ContainsFunc(required, func(id schema.ID) bool { return first[id] == nil })
	})
	if errors.Is(err, errFound) {
		return first, false, nil
	}
	return first, err == nil, c.dropPermanent(err)
}

var errFound = errors.New("found a matching transaction")

// surveyLater reads the binlog from a position to its end, which it returns. It returns errFound at the
// first match.
func (c *Checker) surveyLater(ctx context.Context, srv *source.Server, since event.Position, match func(*binlog.Group) bool) (event.Position, error) {
	end, err := srv.Inspect(ctx)
	if err != nil {
		return since, err
	}
	if !c.IsSameServer(end) {
		return since, binlog.ErrMoved
	}
	cfg := c.Binlog
	cfg.Start, cfg.Logger, cfg.Health, cfg.Parts, cfg.LeaveOut = since, nil, nil, false, nil
	return binlog.SurveyFrom(ctx, cfg, end.Position, func(g *binlog.Group) error {
		if match(g) {
			return errFound
		}
		return nil
	})
}

// logsNames reports whether all captured rows after a position have column names. It does not read
// the same part of the binlog twice.
func (c *Checker) logsNames(ctx context.Context, srv *source.Server, since event.Position) (bool, error) {
	if Precedes(since, c.namedUntil) {
		since = c.namedUntil
	}
	c.Logger.Info("checking that the unread rows have column names", zap.Stringer("position", since))
	end, err := c.surveyLater(ctx, srv, since, (*binlog.Group).LacksColumnNames)
	switch {
	case errors.Is(err, errFound):
		return false, nil
	case err != nil:
		return false, err
	}
	c.namedUntil = end
	return true, nil
}
