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

// explainOldLeader replaces an older leader's decoding error with the error that a current
// leader returns for the command.
func explainOldLeader(c offsets.Command, err error) error {
	if isUnknownCommand(err) {
		return levelError(offsets.Needs(c))
	}
	return err
}

// addReleases completes the view of a 0.1 leader, which reports no releases, by asking each
// live member.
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
// leader rejects the call to finalize, or finalizes only to its own level.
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
