package failover

import (
	"context"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position/errant"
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

// listHarmless returns the harmless errant transactions of a server, and those of the other servers.
func (s *Selector) listHarmless(found *server) (own, others string) {
	a, b := s.Errant.Divide(found.info.ServerID)
	return a.String(), b.String()
}

// errantSource returns the UUID under which the server logs errant transactions, or "" for a primary.
// A group logs its transactions under another UUID.
func (s *server) errantSource() string {
	if s.isReplica() || s.replication.Member != nil {
		return s.info.ServerID
	}
	return ""
}

// ownGTIDs returns the transactions of errantSource in s.settled that are not in other.
func (s *server) ownGTIDs(other string) string {
	own, _ := binlog.Subtract(event.MySQL, s.settled, other, func(source string) bool { return source == s.errantSource() }) // checkCandidate reports a malformed set
	return own
}

// joinSets returns the union of two GTID sets. b must be "" on MariaDB.
func joinSets(a, b string) string { return strings.TrimSuffix(a+","+b, ",") }

// ClassifyErrant searches the replicas of the list for harmless errant transactions, unless the chosen
// server has none to classify. It needs only the Config, Login and Logger of the session.
func (s *Selector) ClassifyErrant(ctx context.Context, session Session) {
	if s.Errant == nil || s.current != nil && s.current.ownGTIDs(s.current.ownHarmless) == "" {
		return
	}
	w := newWatcher(s, session)
	var inspected []*server
	for _, e := range w.Login.List.Endpoints {
		if found, _ := w.probe(ctx, e, event.State{}, event.State{}); found != nil {
			inspected = append(inspected, found)
		}
	}
	w.classifyErrant(ctx, inspected, firstSearchTimeout)
}

// updateErrant brings the registry up to date with the current server and the given other ones. It
// reports whether the registry has changed.
func (w *watcher) updateErrant(ctx context.Context, published event.Position, others []*server) (changed bool) {
	registry := w.selector.Errant
	if registry == nil {
		return false
	}
	before, previous := registry.Line(), w.executed
	w.executed = map[string]string{}
	for _, s := range others {
		s.settled, w.executed[s.info.ServerID] = previous[s.info.ServerID], s.executed
		if lost, _ := binlog.Subtract(event.MySQL, s.ownHarmless, s.executed, nil); lost != "" { // it was rebuilt
			registry.Forget(s.info.ServerID)
		}
	}
	if time.Now().After(w.nextClassification) && published.GTIDs != nil && w.hasUnclassified(published, others) {
		if current, _ := w.probe(ctx, w.selector.current.endpoint, event.State{}, event.State{}); current != nil {
			current.settled = published.GTIDs.String()
			others = append(others, current)
		}
		began := time.Now()
		w.classifyErrant(ctx, others, searchTimeout)
		w.nextClassification = time.Now().Add(searchPauseFactor * time.Since(began))
	}
	return registry.Line() != before
}

// hasUnclassified reports whether the position has GTIDs of the current server that another one lacks,
// or lacks errant GTIDs of another server. Only then is a connection to the current server needed. That
// server may have become a replica since it was chosen.
func (w *watcher) hasUnclassified(pos event.Position, others []*server) bool {
	read, harmless := pos.GTIDs.String(), w.selector.Errant.GTIDs().String()
	return slices.ContainsFunc(others, func(s *server) bool {
		missing, _ := binlog.Subtract(event.MySQL, read, joinSets(s.executed, harmless), w.selector.current.originated) // checkCandidate reports a malformed set
		return w.needsSearch(missing) || w.needsSearch(s.ownGTIDs(joinSets(read, harmless)))
	})
}

// classifyErrant classifies each replica's own transactions that another of the servers lacks.
func (w *watcher) classifyErrant(ctx context.Context, servers []*server, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, s := range servers {
		for _, other := range servers {
			harmless, _ := w.selector.listHarmless(s)
			wanted := s.ownGTIDs(joinSets(other.executed, harmless))
			if !w.needsSearch(wanted) {
				continue
			}
			s.dump.Errant = w.selector.Errant
			switch blocker, err := binlog.ClassifyErrant(ctx, s.dump, wanted); {
			case err != nil:
				w.Logger.Info("cannot read the errant transactions of a server; retrying later", zap.Stringer("server", s.endpoint), zap.Error(err))
			case blocker != "":
				w.blockers = append(w.blockers[max(0, len(w.blockers)-maxBlockers):], blocker)
			}
		}
	}
}

// maxBlockers limits watcher.blockers. A primary that also replicates adds one if another server lags for long.
const maxBlockers = 256

// needsSearch reports whether GTIDs of one server prevent a move, and may all be harmless.
func (w *watcher) needsSearch(set string) bool {
	source, _, _ := strings.Cut(set, ":")
	return set != "" && w.Config.Sources.Allows(source) && !slices.ContainsFunc(w.blockers, func(blocker string) bool {
		rest, _ := binlog.Subtract(event.MySQL, blocker, set, nil) // both were parsed before
		return rest == ""
	})
}
