package cluster

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"cdcd/offsets"
)

// isUnknownCommand reports whether the leader runs a release that cannot decode a command.
func isUnknownCommand(err error) bool {
	return errors.Is(err, offsets.ErrUnknownVersion) || errors.Is(err, offsets.ErrUnknownCommand)
}

// explainOldLeader returns err, unless err means that the leader is too old to decode the
// command c. In that case, the returned error asks the user to upgrade all nodes and finalize
// the cluster.
func explainOldLeader(c offsets.Command, err error) error {
	if isUnknownCommand(err) {
		return levelError(offsets.Needs(c))
	}
	return err
}

// addReleases asks each live member for its cdcd release and adds it to v. It does so only if
// the leader runs release 0.1, which does not report the members' releases.
func addReleases(ctx context.Context, v *View, c *rpcEndpoint, timeout time.Duration) {
	if v.Level != 0 {
		return
	}
	v.Level, v.Release = offsets.Level1, offsets.Level1.Release()
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var wg sync.WaitGroup
	for i := range v.Members {
		if m := &v.Members[i]; m.Live {
			wg.Go(func() {
				if h, err := call[nothing, hello](ctx, c, m.ID, "hello", nothing{}); err == nil {
					m.Release, m.Level = h.String(), max(h.Level, offsets.Level1)
				}
			})
		}
	}
	wg.Wait()
}

// checkLeaderRelease returns an ErrOldRelease if the leader runs an older release. Such a
// leader would reject cdcd cluster finalize, or enable only the features of its own release.
func (v View) checkLeaderRelease() error {
	if v.Level == 0 {
		return oldReleaseError(fmt.Sprintf("node %s runs release %s", v.Leader, offsets.Level1.Release()))
	}
	for _, m := range v.Members {
		if m.ID == v.Leader && m.Level != 0 && m.Level < offsets.Newest {
			return oldReleaseError(fmt.Sprintf("node %s runs release %s", m.ID, m.Release))
		}
	}
	return nil
}
