// Package loss decides what it means if a server lacks or contradicts the history that a connector has
// published. The checks only report a [Kind]; [Decide] chooses the mark and the connector's next step.
package loss

import (
	"cdcd/internal/mark"
	"cdcd/internal/position"
)

// Kind is the result of comparing a stored position with a server.
type Kind uint8

// The kinds of loss. A purge is none of them, because it undoes no transaction.
const (
	None         Kind = iota
	Uncompared        // nothing confirms that the server's history is the one that was read
	Behind            // the server lacks transactions of another server
	Forked            // like Behind, and it has continued their common history with its own transactions
	Renumbered        // like Behind, and other MariaDB servers have used the missing sequence numbers
	Reset             // the server lacks its own transactions, or those that were read from it
	Replaced          // it has other transactions under the position's GTIDs or offset
	Contradicted      // like Uncompared, and it has another definition of a table
	Abandoned         // the connector or the operator discards a position that the server lacks
)

// Classify returns the loss of a server that lacks transactions of another one.
func Classify(v position.Verdict) Kind {
	switch {
	case v.Diverged:
		return Renumbered
	case v.Forked:
		return Forked
	}
	return Behind
}

// Mark returns the mark that [Decide] chooses for a single primary.
func (k Kind) Mark() mark.Reason { return Decide(k, Role{}).Mark }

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
func Decide(kind Kind, r Role) Decision {
	waits, proven := Decision{Action: Wait}, Decision{mark.Source, Stop}
	unproven := proven // another server of a list may have the transactions
	if r.Listed && !r.LastResort {
		unproven = Decision{Action: Leave}
	}
	switch kind {
	case None:
	case Uncompared:
		return Decision{Mark: mark.Unverified}
	case Contradicted, Abandoned:
		return Decision{Mark: mark.Source}
	case Behind:
		return waits
	case Forked:
		if r.Replica || r.Member || r.ReadOnly {
			return waits
		}
		return unproven
	case Renumbered:
		if r.Receives() {
			return waits
		}
		return unproven
	case Reset:
		switch {
		case r.Listed && r.Replica: // its source still has them
			return Decision{Action: Leave}
		case r.Listed:
			proven.Action = Leave
		}
		return proven
	case Replaced:
		// The replicas of a primary receive its new transactions, and would appear to have the position.
		if r.Listed && (r.Replica || r.ReadOnly) {
			proven.Action = Leave
		}
		return proven
	}
	return Decision{}
}
