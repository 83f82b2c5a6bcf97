package failover

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

// Examiner checks the servers of a list, one after another.
type Examiner struct {
	Config *config.Config
	Tables []schema.ID // the captured tables

	state  event.State // the end of the first usable server's binlog
	errant *errant.Registry
}

// Examine returns an error unless the server is a candidate for a connector that has read the
// first usable server. It allows the failover timeout for replication lag.
func (x *Examiner) Examine(ctx context.Context, e source.Endpoint) error {
	s := Selector{Errant: x.errant}
	session := Session{Config: x.Config, Login: x.Config.Source(), Logger: zap.NewNop()}
	s.tables.Store(&x.Tables)
	s.LoadErrant(x.Config, true, event.Position{})
	if s.Errant != x.errant {
		x.errant = s.Errant
		s.ClassifyErrant(ctx, session)
	}
	deadline := time.Now().Add(x.Config.Servers.Timeout)
	for {
		found, err := newWatcher(&s, session).probe(ctx, e, x.state, x.state)
		_, lags := errors.AsType[missingError](err)
		switch {
		case found != nil && found.Info.LocalGTIDs && !x.state.Position.IsZero():
			return problem.New("server.galera-gtids", "GTIDs differ between Galera nodes; on every node, set wsrep_gtid_mode=ON, the same wsrep_gtid_domain_id, and a gtid_domain_id that differs from it")
		case lags && time.Now().Before(deadline) && retry.Sleep(ctx, pollInterval) == nil:
			continue
		case err != nil:
			return err
		case !found.Errant.Empty():
			_, reason := found.Drawback()
			return errors.New(reason)
		case x.state.Position.IsZero():
			// The address matches no server ID, so every later server is another node.
			x.state.Position = event.Position{Flavor: found.Info.Flavor, Server: e.String(), GTIDs: found.End.GTIDs}
		}
		return nil
	}
}
