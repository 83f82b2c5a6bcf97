package edit

import (
	"context"
	"crypto/sha256"
	"fmt"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/schema"
)

// Stored is the state of a connector that is not running. Its writes fail if the connector was
// started, reconfigured or reset after it was loaded.
type Stored interface {
	storedTables
	Offsets() connector.Offsets
	Plan(ctx context.Context, to connector.Target) (connector.ResetPlan, error)
	Apply(ctx context.Context, plan connector.ResetPlan) error
}

type storedTables interface {
	TablesAt(ctx context.Context, v schema.Version) (*schema.Tracker, error)
	DefineWarning(state event.State) string
	DefineTable(ctx context.Context, table *schema.Table, state event.State) error
}

// Request is a [Reset] or a [SetTable].
type Request interface {
	// Validate checks the request's syntax. The error begins with the name of a field.
	Validate() error
	// Plan returns the change for a valid request, without storing it.
	Plan(ctx context.Context, s Stored) (*Change, error)
}

// Unconditional confirms a change in place of its [Change.Digest].
const Unconditional = "yes"

// Change is a planned change of a connector's state.
type Change struct {
	Before      Positions `json:"before"`
	After       Position  `json:"after"` // where the connector resumes
	Description string    `json:"description"`
	Warnings    []string  `json:"warnings,omitempty"`
	Digest      string    `json:"digest,omitempty"`
	Applied     bool      `json:"applied"`

	store func(context.Context) error
}

// SetDigest identifies the change, so that any node can check that it has planned the one that an
// operator confirmed. The arguments are the connector's last session and stored configuration.
func (c *Change) SetDigest(session uint64, config []byte) {
	c.Digest = fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q %d %q %q %q", c.Before.Connector, session, config, c.Description, c.Warnings)))
}

// Apply stores a change that [Request.Plan] returned.
func (c *Change) Apply(ctx context.Context) error {
	err := c.store(ctx)
	c.Applied = err == nil
	return err
}
