package failover

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/errant"
	"cdcd/internal/server"
)

// A server scans a binlog file to find an errant transaction, so the searches are limited. An
// interrupted one keeps its results.
const (
	firstSearchTimeout = 10 * time.Second
	searchTimeout      = 5 * time.Minute
	searchPauseFactor  = 50 // the pause after a search, in multiples of its duration
)

// LoadErrant sets s.Errant from the stored position, unless it is set. It stays nil on MariaDB, and if
// the connector never had a list.
func (s *Selector) LoadErrant(cfg *config.Config, hasList bool, stored event.Position) {
	if s.Errant == nil && cfg.Flavor == event.MySQL && (hasList || errant.Line(stored.Fingerprint) != "") {
		s.Errant = errant.Load(stored.Fingerprint, cfg.Filter.Table)
	}
}

func (s *Selector) harmless() position.Set { return position.MySQLSet(s.Errant.GTIDs()) }

// errantSource returns the UUID under which the server logs errant transactions, or "" for a primary.
// A group logs its transactions under another UUID.
func errantSource(s *server.Server) string {
	if s.IsReplica() || s.Replication.Member != nil {
		return s.ID
	}
	return ""
}

// unclassified returns the transactions of a set that are from a server's errantSource, and are not known
// to be harmless.
func (s *Selector) unclassified(on *server.Server, set position.Set) position.Set {
	return set.Select(func(source string) bool { return source == errantSource(on) }).Without(s.harmless())
}

// settledGTIDs has the GTIDs that each server, by UUID, had at the previous periodic check. Newer ones of a
// primary that also replicates are missing elsewhere only because of lag.
type settledGTIDs map[string]position.Set

func settle(servers []*server.Server) settledGTIDs {
	settled := settledGTIDs{}
	for _, s := range servers {
		settled[s.ID] = s.Logged
	}
	return settled
}

// ClassifyErrant searches the replicas of the list for harmless errant transactions, unless the chosen
// server has none to classify. It needs only the Config, Login and Logger of the session.
func (s *Selector) ClassifyErrant(ctx context.Context, session Session) {
	if s.Errant == nil || (s.current != nil && s.unclassified(s.current, s.current.Logged).Empty()) {
		return
	}
	w := newWatcher(s, session)
	var inspected []*server.Server
	for _, e := range w.Login.List.Endpoints {
		if found, _ := w.probe(ctx, e, event.State{}, event.State{}); found != nil {
			inspected = append(inspected, found)
		}
	}
	w.classifyErrant(ctx, inspected, settle(inspected), firstSearchTimeout)
}

// updateErrant brings the registry up to date with the current server and the given other ones. It
// reports whether the registry has changed.
func (w *watcher) updateErrant(ctx context.Context, published event.Position, others []*server.Server) (changed bool) {
	registry := w.selector.Errant
	if registry == nil {
		return false
	}
	before, settled := registry.Line(), w.settled
	w.settled = settle(others)
	for _, s := range others {
		if lost := s.Own(w.selector.harmless()).Without(s.Logged); !lost.Empty() { // it was rebuilt
			registry.Forget(s.ID)
		}
	}
	read, _ := position.Parse(published) // checkPosition reports a malformed set
	if time.Now().After(w.nextClassification) && read.GTIDs != nil && w.hasUnclassified(read.Before, others, settled) {
		if current, _ := w.probe(ctx, w.selector.current.Endpoint, event.State{}, event.State{}); current != nil {
			others, settled[current.ID] = append(others, current), read.Before
		}
		began := time.Now()
		w.classifyErrant(ctx, others, settled, searchTimeout)
		w.nextClassification = time.Now().Add(searchPauseFactor * time.Since(began))
	}
	return registry.Line() != before
}

// hasUnclassified reports whether the position has GTIDs of the current server that another one lacks,
// or lacks errant GTIDs of another server. Only then is a connection to the current server needed. That
// server may have become a replica since it was chosen.
func (w *watcher) hasUnclassified(read position.Set, others []*server.Server, settled settledGTIDs) bool {
	own := w.selector.current.Own(read).Without(w.selector.harmless())
	return slices.ContainsFunc(others, func(s *server.Server) bool {
		return w.needsSearch(own.Without(s.Logged)) || w.needsSearch(w.selector.unclassified(s, settled[s.ID]).Without(read))
	})
}

// classifyErrant classifies each replica's own transactions that another of the servers lacks.
func (w *watcher) classifyErrant(ctx context.Context, servers []*server.Server, settled settledGTIDs, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, s := range servers {
		for _, other := range servers {
			wanted := w.selector.unclassified(s, settled[s.ID]).Without(other.Logged)
			if !w.needsSearch(wanted) {
				continue
			}
			s.Dump.Errant = w.selector.Errant
			switch blocker, err := binlog.ClassifyErrant(ctx, s.Dump, wanted.String()); {
			case err != nil:
				w.Logger.Info("cannot read the errant transactions of a server; retrying later", zap.Stringer("server", s.Endpoint), zap.Error(err))
			case blocker != "":
				set, _ := position.ParseSet(event.MySQL, blocker) // binlog has formatted it
				w.blockers = append(w.blockers[max(0, len(w.blockers)-maxBlockers):], set)
			}
		}
	}
}

// maxBlockers limits watcher.blockers. A primary that also replicates adds one if another server lags for long.
const maxBlockers = 256

// needsSearch reports whether GTIDs of one server prevent a move, and may all be harmless.
func (w *watcher) needsSearch(set position.Set) bool {
	isBlocked := slices.ContainsFunc(w.blockers, func(blocker position.Set) bool { return blocker.Without(set).Empty() })
	return !isBlocked && !set.Select(w.Config.Sources.Allows).Empty()
}
