package cluster

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"
	"go.uber.org/zap"
)

// isFresh reports whether the node has neither raft log entries nor a raft snapshot.
func isFresh(s store, snapshots raft.SnapshotStore) (bool, error) {
	last, err := s.LastIndex()
	if err != nil {
		return false, fmt.Errorf("read the raft log: %w", err)
	}
	list, err := snapshots.List()
	if err != nil {
		return false, fmt.Errorf("list raft snapshots: %w", err)
	}
	return last == 0 && len(list) == 0, nil
}

// bootstrap writes the initial membership to an empty store.
func bootstrap(cfg *raft.Config, s store, snapshots raft.SnapshotStore, t raft.Transport, voters raft.Configuration) error {
	err := raft.BootstrapCluster(cfg, s, s, snapshots, t, voters)
	if errors.Is(err, raft.ErrCantBootstrap) {
		// An earlier bootstrap was interrupted after raft wrote the term but before it wrote
		// the first log entry, so write that entry now. No vote can have been cast, because
		// voting requires a membership.
		return s.StoreLog(&raft.Log{Index: 1, Term: 1, Type: raft.LogConfiguration, Data: raft.EncodeConfiguration(voters)})
	}
	return err
}

// resetTerm clears the raft term if the store holds a term but no vote. An interrupted
// bootstrap leaves the store in that state, and raft would refuse to bootstrap it again.
func resetTerm(s store) error {
	voted, err := readUint64(s, keyVote)
	if err != nil || voted > 0 {
		return err
	}
	term, err := readUint64(s, keyTerm)
	if err != nil || term == 0 {
		return err
	}
	return s.SetUint64([]byte(keyTerm), 0)
}

// compareMembers warns if the configured peers differ from the stored membership. The
// configuration sets the membership only on the first start.
func (n *Node) compareMembers() error {
	f := n.raft.GetConfiguration()
	if err := f.Error(); err != nil {
		return err
	}
	stored, configured := memberIDs(f.Configuration()), memberIDs(n.cfg.initialVoters(""))
	if !slices.Equal(stored, configured) {
		n.logger.Warn("the configured peers differ from the cluster's members, and are ignored; correct cluster.peers, or run cdcd cluster join or remove",
			zap.Strings("configured", configured), zap.Strings("members", stored))
	}
	return nil
}

// memberIDs returns the sorted node ids of a membership.
func memberIDs(c raft.Configuration) []string {
	var all []string
	for _, s := range c.Servers {
		all = append(all, string(s.ID))
	}
	slices.Sort(all)
	return all
}
