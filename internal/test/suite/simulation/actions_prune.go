package simulation

import (
	"context"
	"fmt"
	"reflect"
	"slices"
	"time"

	"cdcd/internal/hide"
	"cdcd/internal/prune"
	"cdcd/offsets"
	"cdcd/schema"
)

func pruneActions() []action {
	readers := []string{"rewind", "seek", "reset", "lose-data-dir", "lose-state-topic", "edit-tables"}
	return []action{
		{name: "scratch", weight: 1, then: []string{"expire", "purge", "delete-connector"}, run: inApplication(churnTables)},
		{name: "scratch-restart", weight: 2, run: offerPruning},
		{name: "prune", weight: 2, then: readers, run: causePruning},
	}
}

// churnTables adds enough versions to the schema history for a checkpoint.
func churnTables(w *world, _ arguments) {
	w.app.operate(unlogged, nil, func(now stamp) {
		w.app.exec(fmt.Sprint("CREATE DATABASE scratch", now))
		for i := range 35 {
			table := fmt.Sprintf("scratch%d.t%d", now, i)
			query(w.ctx, w.app.session, "CREATE TABLE "+table+" (id INT NOT NULL, PRIMARY KEY (id))")
			query(w.ctx, w.app.session, "DROP TABLE "+table)
		}
	})
}

// offerPruning is like causePruning, but the servers keep their binlog, and so the connector its history.
func offerPruning(w *world, _ arguments) {
	w.play([]step{{action: "scratch"}, {wait: time.Second, action: "resume"}, {wait: time.Second, action: "wait"}})
}

// causePruning ends with a restart, after which a healthy connector without an archive prunes its history.
func causePruning(w *world, _ arguments) {
	w.play([]step{{action: "scratch"}, {action: "expire"}, {wait: time.Second, action: "resume"}, {wait: time.Second, action: "wait"}})
}

// expectHistory requires that raft has a number of entries for a table.
func expectHistory(w *world, args arguments) {
	entries := slices.DeleteFunc(w.cluster.raft.history(), func(t *schema.Table) bool { return t.ID.String() != args[0] })
	if len(entries) != args.number(1) {
		w.trace.violate("expectation", "the schema history has %d entries for %s, want %s", len(entries), args[0], args[1])
	}
}

// PruneTables also checks that the definitions at the floor and the lineage are unchanged.
func (s *store) PruneTables(ctx context.Context, c offsets.PruneTables) error {
	describeFloor := func() []any {
		t := schema.New()
		err := t.Restore(s.raft.history(), schema.Version(c.Floor))
		return []any{err, t.Versions(), t.Unread(), t.Lists(), t.Contracts(), t.HasGiven(), must(hide.ReadRecords(s.raft.history()))}
	}
	return s.call(ctx, func() error {
		before := describeFloor()
		c.Session = s.session
		if err := s.raft.apply(c); err != nil {
			return err
		}
		s.raft.trace.count("effect", "pruned")
		if !reflect.DeepEqual(before, describeFloor()) {
			s.raft.trace.violate("pruned a needed definition", "version %d has changed", c.Floor)
		}
		if s.node != "" && !s.raft.trace.occurred("action", "purge", "expire", "restore", "failover", "reload-replica") {
			s.raft.trace.violate("pruned a needed definition", "version %d is the floor, although the servers have their whole binlog", c.Floor)
		}
		return nil
	})
}

// pruneDeleted does the leader's work after a deletion.
func (c *cluster) pruneDeleted(ctx context.Context) {
	stored := c.raft.stored()
	if c.raft.level() >= offsets.Level4 {
		s := &store{raft: c.raft, session: offsets.SessionID(stored.Session), crashed: &c.owner().crashed}
		_, _ = prune.History{Connector: connectorName, Store: s, Key: c.key}.PruneDeleted(ctx, stored.State, s.session) // raft may be unavailable
	}
}
