package cluster

import (
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"cdcd/internal/problem"
)

// Recovery restores a cluster that has lost its majority, by replacing the membership in the
// data directory of a stopped node. All raft log entries in that directory then count as
// committed. All other entries are lost, even if a majority had stored them.
//
// Nodes that are excluded from the new membership must not restart with their old data
// directories, because together they could form a majority of the old membership. Their ids are
// stored in node.json. A recovered node rejects their raft connections until they are added
// again, and they exit when they are rejected. Nothing stops them if they cannot reach a
// recovered node.
//
// The new membership is written as a raft snapshot. After a crash before that write, the old
// membership applies. After a later crash the new one applies, even if the old log has not been
// deleted yet, because the snapshot covers the whole log.
type Recovery struct {
	Node string
	// Index and Term identify the last raft log entry. To find the most recent data directory,
	// compare Term and then Index.
	Index, Term uint64
	Before      []Member
	After       []Member // the new members, all voters

	cfg       Config
	bolt      io.Closer
	store     store
	snapshots raft.SnapshotStore
}

// OpenRecovery locks a data directory and describes the membership change that
// [Recovery.Commit] would make, without making it. The keep argument lists the nodes that
// remain members, and must include this node. If it is empty, only this node remains. The error
// may be ErrLocked, ErrForeign or ErrUnknownNode.
func OpenRecovery(cfg Config, keep ...string) (*Recovery, error) {
	cfg = cfg.withDefaults()
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("invalid configuration of node %q: %w", cfg.NodeID, err)
	}
	known, err := identityOf(cfg).verify(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	if !known {
		return nil, fmt.Errorf("there is nothing to recover in %s: no node has used this directory; check node.data", cfg.DataDir)
	}
	bolt, err := openBolt(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	r := &Recovery{Node: cfg.NodeID, cfg: cfg, bolt: bolt, store: bolt}
	if err := r.planMembership(keep); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Close unlocks the data directory. If the process runs as root, Close first chowns the new
// files to the node's user, even if Commit failed.
func (r *Recovery) Close() error {
	err := restoreOwner(r.cfg.DataDir)
	if err != nil {
		err = fmt.Errorf("cannot restore the owner of %s; run chown -R with the node's user before you start the node: %w", r.cfg.DataDir, err)
	}
	return errors.Join(err, r.bolt.Close())
}

func (r *Recovery) planMembership(keep []string) error {
	var err error
	if r.snapshots, err = openSnapshots(r.cfg.DataDir, r.cfg.raftConfig(nil).Logger); err != nil {
		return storageError(r.cfg.DataDir, "open the raft snapshots", err)
	}
	members, err := r.readMembership()
	if err != nil {
		return storageError(r.cfg.DataDir, "read the raft log", err)
	}
	if len(keep) == 0 {
		keep = []string{r.cfg.NodeID}
	}
	for _, s := range members {
		m := Member{ID: string(s.ID), Address: string(s.Address), Voter: s.Suffrage == raft.Voter}
		r.Before = append(r.Before, m)
		m.Voter = true
		if slices.Contains(keep, m.ID) {
			r.After = append(r.After, m)
		}
	}
	return r.checkKeptNodes(keep)
}

// readMembership returns the latest membership from the newest raft snapshot and the log
// entries after it. It sets r.Index and r.Term to those of the last entry.
func (r *Recovery) readMembership() (members []raft.Server, err error) {
	list, err := r.snapshots.List()
	if err != nil {
		return nil, err
	}
	if len(list) > 0 {
		r.Index, r.Term, members = list[0].Index, list[0].Term, list[0].Configuration.Servers
	}
	last, err := r.store.LastIndex()
	if err != nil {
		return nil, err
	}
	for r.Index < last {
		var entry raft.Log
		if err := r.store.GetLog(r.Index+1, &entry); err != nil {
			return nil, fmt.Errorf("read raft log entry %d: %w", r.Index+1, err)
		}
		r.Index, r.Term = entry.Index, entry.Term
		if entry.Type == raft.LogConfiguration {
			members = raft.DecodeConfiguration(entry.Data).Servers
		}
	}
	return members, nil
}

func (r *Recovery) checkKeptNodes(keep []string) error {
	if !slices.Contains(keep, r.cfg.NodeID) {
		return fmt.Errorf("the nodes to keep must include this node, %s; add it to --keep", r.cfg.NodeID)
	}
	for _, id := range keep {
		if !slices.ContainsFunc(r.Before, func(m Member) bool { return m.ID == id }) {
			return fmt.Errorf("%w, according to this data directory: %s; correct --keep", ErrUnknownNode, id)
		}
	}
	return nil
}

// Commit writes the new membership. It is safe to retry after a failure.
func (r *Recovery) Commit() error {
	if err := r.recordExcluded(); err != nil {
		return err
	}
	var after raft.Configuration
	for _, m := range r.After {
		after.Servers = append(after.Servers, raft.Server{ID: raft.ServerID(m.ID), Address: raft.ServerAddress(m.Address)})
	}
	var readErr error
	state := newFSM(func(err error) { readErr = errors.Join(readErr, err) })
	_, unusedTransport := raft.NewInmemTransport("") // raft needs a transport only to encode a legacy address format
	err := raft.RecoverCluster(r.cfg.raftConfig(nil), state, r.store, r.store, r.snapshots, unusedTransport, after)
	if err = errors.Join(readErr, err); err == nil {
		// Let the node vote even if it was still catching up, because its log is now the
		// authoritative one.
		err = r.store.SetUint64([]byte(keyVotesFrom), 0)
	}
	if err != nil {
		return storageError(r.cfg.DataDir, "recover", err)
	}
	return nil
}

// recordExcluded writes the IDs of the removed nodes to node.json. It is safe to call before
// the membership changes: a listed node is still accepted as long as it is a member.
func (r *Recovery) recordExcluded() error {
	own, _, err := readIdentity(r.cfg.DataDir)
	if err != nil {
		return err
	}
	for _, m := range r.Before {
		if !slices.Contains(own.LeftOut, m.ID) {
			own.LeftOut = append(own.LeftOut, m.ID)
		}
	}
	own.LeftOut = slices.DeleteFunc(own.LeftOut, func(id string) bool {
		return slices.ContainsFunc(r.After, func(m Member) bool { return m.ID == id })
	})
	return own.write(r.cfg.DataDir)
}

// isExcluded reports whether cdcd cluster recover removed a node and it has not been added
// again since. It returns an error if raft has not loaded the membership yet.
func (n *Node) isExcluded(id string) (bool, error) {
	if !slices.Contains(n.excluded, id) {
		return false, nil
	}
	if !n.raftStarted.Load() {
		return false, problem.New("node.starting", "this node has not read its raft log yet, so it does not know the cluster's members")
	}
	_, err := n.findMember(id)
	if errors.Is(err, ErrUnknownNode) {
		return true, nil
	}
	return false, err
}

// evictionTransport wraps raft's stream layer. It raises a fatal error if a peer reports that
// cdcd cluster recover removed this node.
type evictionTransport struct {
	raft.StreamLayer

	fail func(error)
}

// Dial connects to another node.
func (o evictionTransport) Dial(address raft.ServerAddress, timeout time.Duration) (net.Conn, error) {
	c, err := o.StreamLayer.Dial(address, timeout)
	if errors.Is(err, ErrLeftOut) {
		o.fail(err)
	}
	return c, err
}
