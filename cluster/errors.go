package cluster

import (
	"errors"
	"fmt"
	"strings"
	"syscall"

	"github.com/hashicorp/raft"

	"cdcd/cluster/internal/wire"
	"cdcd/internal/problem"
)

// Data directory errors.
var (
	// ErrLocked means that another process has the data directory open.
	ErrLocked = problem.New("node.identity", "the data directory is in use by another process")
	// ErrForeign means that the data directory belongs to another node or cluster.
	ErrForeign = problem.New("node.identity", "the data directory belongs to another node or cluster")
	// ErrNewerFormat means that a newer version of cdcd wrote the data directory.
	ErrNewerFormat = problem.New("node.newer-format", "the data directory was written by a newer version of cdcd")
	// ErrDiskFull means that there is no space left in the data directory.
	ErrDiskFull = errors.New("no space left in the data directory; free some space and restart the node")
	// ErrStorage means that the raft log could not be written or read. It is fatal to the node.
	ErrStorage = problem.New("node.storage", "raft log storage failed")
)

// Errors from calls to a node, in addition to those of package offsets.
var (
	// ErrNotLeader means that the call requires the leader and had no effect.
	ErrNotLeader = errors.New("this node is not the leader")
	// ErrOutcomeUnknown means that the command may have been applied, or may still be. It is
	// safe to resend it.
	ErrOutcomeUnknown = errors.New("the outcome of the request is unknown")
	// ErrClosed means that the node was closed.
	ErrClosed = errors.New("the node is closed")
	// ErrTwin means that two processes use the same node id.
	ErrTwin = problem.New("node.identity", "two nodes have the same id")
	// ErrPeers means that the nodes of a new cluster have different peer lists.
	ErrPeers = problem.New("node.identity", "cluster.peers must list the same nodes on every node")
	// ErrQuorum means that the change would leave the cluster without a majority or a leader.
	ErrQuorum = problem.New("request.unsafe", "unsafe cluster change")
	// ErrOldRelease means that "cdcd cluster finalize" failed because a node still runs an
	// older release.
	ErrOldRelease = problem.New("cluster.not-finalized", "the cluster cannot be finalized yet")
	// ErrUnknownNode means that the node is not a member of the cluster.
	ErrUnknownNode = problem.New("request.not-found", "there is no such node in the cluster")
)

// translateRaftError converts a raft error to one of this package's errors.
func translateRaftError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case errors.Is(err, raft.ErrLeadershipLost), errors.Is(err, raft.ErrAbortedByRestore):
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, err)
	case errors.Is(err, raft.ErrRaftShutdown):
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, ErrClosed)
	}
	return err
}

// storageError wraps err in ErrStorage, adding the directory and the operation. It also detects
// a full disk by the error text, because some libraries format errors instead of wrapping them.
func storageError(dir, op string, err error) error {
	if isDiskFull(err) {
		return fmt.Errorf("%w: %s: %w (%s: %w)", ErrStorage, dir, ErrDiskFull, op, err)
	}
	return fmt.Errorf("%w: %s: %s: %w", ErrStorage, dir, op, err)
}

func isDiskFull(err error) bool {
	for _, full := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT} {
		if errors.Is(err, full) || (err != nil && strings.Contains(err.Error(), full.Error())) {
			return true
		}
	}
	return false
}

// Errors of a connection between two nodes.
var (
	ErrInsecure     = wire.ErrInsecure     // TLS is off and the address is not a loopback address
	ErrLeftOut      = wire.ErrLeftOut      // the cluster was recovered without this node; see [Recovery]
	ErrOtherCluster = wire.ErrOtherCluster // the address belongs to another cluster
	ErrOtherNode    = wire.ErrOtherNode    // the address belongs to another node
	ErrCertificate  = wire.ErrCertificate  // a certificate is unreadable, invalid or for another node
)
