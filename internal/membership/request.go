package membership

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/cluster"
)

// Request is a change of a cluster.
type Request struct {
	Action  string `json:"action"` // the name of the subcommand
	Node    string `json:"node,omitempty"`
	Address string `json:"address,omitempty"`
}

// Validate checks that the action is known, and has exactly the fields that it uses.
func (r Request) Validate() error {
	switch r.Action {
	case "transfer":
	case "finalize":
		if r.Node != "" {
			return errors.New("finalize accepts no node, because it applies to the whole cluster")
		}
	case "join", "remove", "drain", "undrain":
		if r.Node == "" || strings.Contains(r.Node, "://") {
			return fmt.Errorf("%s requires the id of a node", r.Action)
		}
	default:
		return errors.New("the action must be join, remove, transfer, drain, undrain or finalize")
	}
	switch {
	case r.Action != "join" && r.Address != "":
		return fmt.Errorf("%s accepts no address; only join needs one", r.Action)
	case r.Action == "join" && r.Address == "", strings.ContainsAny(r.Address, "@?="): // the status would show any credentials
		return errors.New("the address is not host:port, such as cdc2.example:7083")
	}
	return nil
}

// Send performs a valid request.
func (r Request) Send(ctx context.Context, c *cluster.Client) error {
	switch r.Action {
	case "join":
		return c.Join(ctx, r.Node, r.Address)
	case "remove":
		return c.Remove(ctx, r.Node)
	case "transfer":
		return c.Transfer(ctx, r.Node)
	case "drain", "undrain":
		return c.Drain(ctx, r.Node, r.Action == "drain")
	case "finalize":
		return c.Finalize(ctx)
	}
	return r.Validate()
}
