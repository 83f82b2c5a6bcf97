package connector

import (
	"context"
	"time"

	"cdcd/connector/property"
	"cdcd/retry"
)

// DeferredBuildError is returned by the function passed to [NewManager] if creating the
// connector requires a remote service, such as a secret store. The [Manager] then calls Build
// without holding its lock, and retries while the service is unavailable.
type DeferredBuildError struct{ Build func() (*Connector, error) }

// Error returns the status text that is shown until Build has run.
func (*DeferredBuildError) Error() string { return "reading the configuration's secrets" }

// minBuildBackoff and maxBuildBackoff bound the delay between calls of Build.
const minBuildBackoff, maxBuildBackoff = time.Second, 15 * time.Second

// retryBuild creates the connector for s, and reports whether that succeeded. It retries while
// a remote service, such as a secret store, is unavailable.
func (m *Manager) retryBuild(ctx context.Context, s *slot, later *DeferredBuildError) bool {
	if ctx.Err() != nil {
		return false
	}
	backoff := retry.Backoff{Min: minBuildBackoff, Max: maxBuildBackoff}
	err := backoff.Do(ctx, func() (bool, error) {
		c, err := later.Build()
		m.mu.Lock()
		s.connector, s.buildErr = c, err
		m.mu.Unlock()
		return property.SaysAway(err), err
	})
	return err == nil
}

// isBuilding reports whether the slot's connector is still being built.
func (s *slot) isBuilding() bool { return s.connector == nil && !s.done }
