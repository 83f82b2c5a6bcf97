// Package loss decides what it means if a server lacks or contradicts the history that a connector has
// published. The checks only report a [problem.Loss]; [Decide] chooses the mark and the connector's next step.
package loss

import (
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

// Classify returns the loss of a server that lacks transactions of another one.
func Classify(v position.Verdict) problem.Loss {
	switch {
	case v.Diverged:
		return problem.Renumbered
	case v.Forked:
		return problem.Forked
	}
	return problem.Behind
}

// MarkOf returns the mark that [Decide] chooses for a single primary.
func MarkOf(k problem.Loss) mark.Reason { return Decide(k, Role{}).Mark }

// Role describes a server. The zero value is a single, writable primary.
type Role struct {
	Replica     bool // it has a replication source, or that is unknown
	Replicating bool // it is applying the transactions of its source
	Member      bool // it belongs to a Galera cluster or a replication group
	ReadOnly    bool

	Listed     bool // it is one of a list of servers
	LastResort bool // every server of that list lacks transactions
}

// Receives reports whether the server gets the transactions of others without an operator's help.
func (r Role) Receives() bool { return r.Replicating || r.Member }

// Action is the connector's next step.
type Action uint8

// The actions.
const (
	Follow Action = iota // read from the server
	Wait                 // retry, because the server may still receive the transactions
	Leave                // try the other servers of the list
	Stop                 // report the procedure for a restored database
)

// Decision is the result of [Decide].
type Decision struct {
	Mark   mark.Reason // the reason to give the affected outputs, or ""
	Action Action
}

// Decide returns the consequences of a loss. A mark cannot wait for the operator's remedy, because a
// purge may remove its evidence.
func Decide(kind problem.Loss, r Role) Decision {
	waits, proven := Decision{Action: Wait}, Decision{mark.Source, Stop}
	unproven := proven // another server of a list may have the transactions
	if r.Listed && !r.LastResort {
		unproven = Decision{Action: Leave}
	}
	switch kind {
	case problem.NoLoss:
	case problem.Uncompared:
		return Decision{Mark: mark.Unverified}
	case problem.Contradicted, problem.Abandoned:
		return Decision{Mark: mark.Source}
	case problem.Unlogged:
		return Decision{mark.Unverified, Stop}
	case problem.RolledBack:
		return proven
	case problem.Purged: // a reset marks the changes that it skips
		return Decision{Action: unproven.Action}
	case problem.Behind, problem.Foreign:
		return waits
	case problem.Forked:
		if r.Replica || r.Member || r.ReadOnly {
			return waits
		}
		return unproven
	case problem.Renumbered:
		if r.Receives() {
			return waits
		}
		return unproven
	case problem.Reset:
		switch {
		case r.Listed && r.Replica: // its source still has them
			return Decision{Action: Leave}
		case r.Listed:
			proven.Action = Leave
		}
		return proven
	case problem.Replaced:
		// The replicas of a primary receive its new transactions, and would appear to have the position.
		if r.Listed && (r.Replica || r.ReadOnly) {
			proven.Action = Leave
		}
		return proven
	}
	return Decision{}
}
