package cluster

import (
	"errors"
	"sync/atomic"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"cdcd/internal/problem"
)

// A node that lost acknowledged entries must not vote until it has recovered them, even if it
// has been demoted since. Raft votes for any candidate with a longer log, without checking the
// membership. A node that was partitioned before the data loss, and still has the old
// membership, could count that vote and become a second leader:
//
//	n1, n2, n3 are voters   n1 is the leader, n2 is partitioned
//	n4 becomes a voter      stored by n1, n3 and n4
//	n3 loses its data       its demotion is stored by n1 and n4
//	n2 reconnects           it is elected by itself and n3, a majority of three
//
// Once n3 has the entries that were committed while it was a non-voter, its log is ahead of any
// log that n2 can have, so it rejects n2.

// voteGuard keeps a node that may have lost its raft log from voting. It wraps raft's stable
// store and refuses to store votes while the closed field is set. Raft casts no vote that it
// cannot store, not even for itself.
type voteGuard struct {
	raft.StableStore

	closed atomic.Bool
	from   atomic.Uint64 // the log index to apply before voting; 0 if unknown
}

// The keys under which raft stores its current term and the term of its last vote.
const (
	keyTerm = "CurrentTerm"
	keyVote = "LastVoteTerm"
)

// keyVotesFrom is the key that stores the log index that this node must apply before it may
// vote. It keeps voting blocked if the node restarts before it has caught up.
const keyVotesFrom = "cdcdVotesFrom"

var errNoVote = problem.New("node.empty", "this node lost its data directory and cannot vote until it has caught up with the raft log")

// newVoteGuard wraps s. Voting is initially blocked in two cases:
//   - The store is empty (fresh is true), so the node may have lost its data.
//   - The node was still catching up with the raft log when it last stopped.
func newVoteGuard(s raft.StableStore, fresh bool) (*voteGuard, error) {
	b := &voteGuard{StableStore: s}
	from, err := readUint64(s, keyVotesFrom)
	if err != nil {
		return nil, err
	}
	b.from.Store(from)
	b.closed.Store(fresh || from > 0)
	return b, nil
}

// readUint64 returns the value stored under key, or 0 if there is none.
func readUint64(s raft.StableStore, key string) (uint64, error) {
	n, err := s.GetUint64([]byte(key))
	if errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, nil
	}
	return n, err
}

// SetUint64 stores the current term or the term of a vote. It rejects a vote until this node
// has caught up with the raft log.
func (b *voteGuard) SetUint64(key []byte, value uint64) error {
	if b.closed.Load() && string(key) == keyVote {
		return errNoVote
	}
	return b.StableStore.SetUint64(key, value)
}

// blockUntil stores the raft log index that this node must apply before it may vote, so that
// voting stays blocked across restarts.
func (b *voteGuard) blockUntil(index uint64) error {
	b.from.Store(index)
	return b.StableStore.SetUint64([]byte(keyVotesFrom), index)
}

// allowVotes lets raft vote from now on.
func (b *voteGuard) allowVotes() error {
	if b.from.Swap(0) > 0 {
		if err := b.StableStore.SetUint64([]byte(keyVotesFrom), 0); err != nil {
			return err
		}
	}
	b.closed.Store(false)
	return nil
}
