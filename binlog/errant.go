package binlog

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/errant"
	"cdcd/internal/position/gtid"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ClassifyErrant adds the harmless transactions among ids to cfg.Errant. ids are GTIDs that originated
// on the server. It returns the first GTIDs that are purged or not harmless, or "". Even if ids is "", it
// first removes the server's transactions if it was rebuilt. It does not interrupt other dumps.
func ClassifyErrant(ctx context.Context, cfg Config, ids string) (blocker string, _ error) {
	cfg = cfg.withDefaults()
	wanted, err := gtid.ParseMySQLSet(ids)
	if err != nil {
		return "", err
	}
	executed, purged, err := queryGTIDSets(ctx, cfg)
	if err == nil {
		err = verifyErrant(ctx, cfg, executed, purged)
	}
	if err != nil {
		return "", err
	}
	wanted = wanted.Without(cfg.Errant.GTIDs())
	if lost := wanted.Intersect(purged); !lost.Empty() {
		return lost.String(), nil
	}
	return classifyDump(ctx, cfg, cfg.Errant, executed, wanted.Intersect(executed))
}

// verifyErrant removes the server's own transactions from cfg.Errant if its binlog was replaced since
// they were classified.
func verifyErrant(ctx context.Context, cfg Config, executed, purged *gtid.MySQLSet) error {
	id, micros := cfg.Errant.Last(cfg.Server)
	last, err := gtid.ParseMySQLSet(id)
	if own, _ := cfg.Errant.Divide(cfg.Server); err != nil || !executed.Includes(own) {
		cfg.Errant.Forget(cfg.Server)
		return err
	}
	if purged.Includes(last) {
		return nil
	}
	logged := cfg.Errant.Empty()
	if _, err := classifyDump(ctx, cfg, logged, executed, last); err != nil {
		return err
	}
	if _, loggedMicros := logged.Last(cfg.Server); loggedMicros != micros {
		cfg.Errant.Forget(cfg.Server)
	}
	return nil
}

// classifyDump reads only the wanted transactions. It returns the first that is not harmless, or "".
func classifyDump(ctx context.Context, cfg Config, into *errant.Registry, executed, wanted *gtid.MySQLSet) (blocker string, _ error) {
	if wanted.Empty() {
		return "", nil
	}
	cfg.ServerID, cfg.Sources = 0, nil
	start := event.Position{Flavor: cfg.Flavor, GTIDs: executed.Without(wanted)}
	stream, err := openDump(ctx, cfg, resumePlan{request: start})
	if err != nil {
		return "", err
	}
	defer func() { _ = stream.Close() }()
	s := &survey{}
	if s.reader, err = newReader(s.readerConfig(cfg), stream, start); err != nil {
		return "", err
	}
	return s.classify(ctx, into.ForSource(cfg.Server), func() bool { return into.GTIDs().Includes(wanted) })
}

// classify reads until done returns true after a group. It ends earlier at a transaction that c does not
// find harmless, and returns its GTID.
func (s *survey) classify(ctx context.Context, c errant.Classifier, done func() bool) (blocker string, err error) {
	r := s.reader
	r.witness.Errant, s.captured = c, map[schema.ID]bool{}
	for err == nil && r.witness.Errant.Blocker == "" {
		s.group.DDL = nil
		if err = s.step(ctx); err == nil && s.endsGroup() && done() {
			break
		}
	}
	if r.payload != nil {
		r.payload.close()
	}
	return r.witness.Errant.Blocker, err
}

// AdaptErrant converts a MySQL position for a dump by GTIDs. It removes the transactions of cfg.Errant
// that the server lacks. It adds the server's own ones that precede the first file with other unread
// transactions, so that the dump does not start in an old or purged file.
func AdaptErrant(ctx context.Context, cfg Config, pos event.Position) (event.Position, error) {
	cfg = cfg.withDefaults()
	executed, purged, err := queryGTIDSets(ctx, cfg)
	if err != nil {
		return pos, err
	}
	read, err := gtid.ParseMySQLSet(pos.GTIDs.String())
	if err != nil {
		return pos, err
	}
	skipped := purged
	if own, _ := cfg.Errant.Divide(cfg.Server); !read.Includes(own) {
		if err := verifyErrant(ctx, cfg, executed, purged); err != nil {
			return pos, err
		}
		own, _ = cfg.Errant.Divide(cfg.Server)
		own.Merge(read)
		if skipped, err = executedBeforeUnread(ctx, cfg, own); err != nil {
			return pos, err
		}
		skipped.Merge(purged)
	}
	return adaptErrant(cfg, pos, executed, purged, skipped)
}

// adaptErrant removes the harmless transactions that are not in executed from pos, and adds the
// server's own ones that are in skipped. It adds no later ones, because a read transaction of the
// server after the position's offset looks like a binlog reset.
func adaptErrant(cfg Config, pos event.Position, executed, purged, skipped *gtid.MySQLSet) (event.Position, error) {
	read, err := gtid.ParseMySQLSet(pos.GTIDs.String())
	if err != nil {
		return pos, err
	}
	own, foreign := cfg.Errant.Divide(cfg.Server)
	removed, added := read.Intersect(foreign).Without(executed), own.Intersect(skipped).Without(read)
	if removed.Empty() && added.Empty() {
		return pos, nil
	}
	cfg.Logger.Info("failover: ignoring errant transactions that changed no captured row and no definition",
		zap.Stringer("missing", removed), zap.Stringer("skipped", added))
	doubt := mark.OfAll(loss.MarkOf(problem.Uncompared))
	if unverified := added.Intersect(purged); !unverified.Empty() {
		cfg.Marks.Warn(cfg.Logger, doubt, "skipping purged errant transactions; if the replica was rebuilt since cdcd read them, repair the topics",
			zap.Stringer("gtids", unverified))
	}
	if unverified := cfg.Errant.SelectArchived(removed); !unverified.Empty() {
		cfg.Marks.Warn(cfg.Logger, doubt, "ignoring errant transactions that were classified in the archive; if you have added tables since then, repair the topics",
			zap.Stringer("gtids", unverified))
	}
	cfg.Errant.MarkRead(removed)
	read = read.Without(removed)
	read.Merge(added)
	f := witness.Parse(pos.Fingerprint)
	f.Errant, f.Offset = cfg.Errant.Line(), 0
	f.Txns = slices.DeleteFunc(f.Txns, func(w witness.Txn) bool {
		id, err := gtid.ParseMySQLSet(w.GTID)
		gone := err == nil && removed.Includes(id)
		if gone && read.HasSource(w.Source()) { // the source's other transactions lose their witness
			cfg.Marks.Warn(cfg.Logger, mark.OfAll(loss.MarkOf(problem.Abandoned)),
				"the server lacks the last transaction of a source, so a restored primary may go undetected; if it was restored, repair the topics",
				zap.String("gtid", w.GTID))
		}
		return gone
	})
	pos.File, pos.Offset, pos.GTIDs, pos.Fingerprint = "", 0, read, f.String()
	return pos, nil
}

// executedBeforeUnread returns the GTIDs before the first file that has a transaction outside read.
// The result is empty if that file is purged.
func executedBeforeUnread(ctx context.Context, cfg Config, read *gtid.MySQLSet) (*gtid.MySQLSet, error) {
	before := &gtid.MySQLSet{}
	err := onNewConnection(ctx, cfg, func(q queryFunc) error {
		file, err := OldestNeeded(ctx, q, cfg.Server, event.Position{Flavor: cfg.Flavor, GTIDs: read})
		if err != nil || file.Name == "" {
			return err
		}
		previous, err := previousGTIDs(ctx, q, file.Name)
		before = cmp.Or(previous, before)
		return err
	})
	if err != nil { // the file may have been purged after the listing
		return nil, fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err))
	}
	return before, nil
}

// queryGTIDSets returns MySQL's gtid_executed and gtid_purged.
func queryGTIDSets(ctx context.Context, cfg Config) (executed, purged *gtid.MySQLSet, _ error) {
	server, err := inspectServer(ctx, cfg)
	executed, purged = mysqlSets(&server)
	return executed, purged, err
}

// mysqlSets returns gtid_executed with the committing transactions, and gtid_purged.
func mysqlSets(s *position.Facts) (executed, purged *gtid.MySQLSet) {
	return s.Logged.Union(s.Applied).MySQL(), s.Oldest.Before.MySQL()
}
