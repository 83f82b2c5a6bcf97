package cluster

import (
	"cmp"
	"context"
	"fmt"

	"cdcd/offsets"
)

// PruneTables compresses the marker of a command, and applies the command. If the store has a session, it
// replaces the command's.
func (s *Store) PruneTables(ctx context.Context, c offsets.PruneTables) (err error) {
	c.Session = cmp.Or(s.currentSession().session, c.Session)
	if c.Marker, err = s.compressor.compressTable(Table{c.Marker.Version, c.Marker.Definition}, notStored); err == nil {
		err = s.node.Apply(ctx, c)
	}
	if err != nil {
		return fmt.Errorf("prune the schema history of connector %s: %w", s.connector, err)
	}
	return nil
}

// prunedPerSnapshot is the number of deleted entries of schema histories that causes a raft snapshot.
const prunedPerSnapshot = 512

// countPruned requests a snapshot after large deletions. The caller holds f.mu.
func (f *fsm) countPruned(c offsets.PruneTables) {
	if f.pruned += c.Entries - len(c.Keep); f.pruned >= prunedPerSnapshot {
		f.pruned = 0
		select {
		case f.shrunk <- struct{}{}:
		default:
		}
	}
}

// snapshotAfterPruning keeps a restart from loading deleted entries. Raft's next snapshot may be days away.
func (n *Node) snapshotAfterPruning(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-n.fsm.shrunk:
			_ = n.raft.Snapshot().Error() // raft logs a failure
		}
	}
}
