package problem

import "strings"

// Kind describes an error. A zero field leaves the choice to the error's cause.
type Kind struct {
	Code Code
	// Generic means that Code applies only if the cause has none, or another generic one.
	Generic bool

	Retry Retry
	Class Class // required if Retry allows a retry
	Link  Link  // the default is that of Class
	Loss  Loss
	// OtherServer means that another server of a list may be able to continue the stream.
	OtherServer bool

	// Naming means that a name of one table or of its columns is the cause, so the other tables are unaffected.
	Naming bool

	Advice Advice
	// Procedure means that the message links to a procedure, which the catalogue's remedy could contradict.
	Procedure bool
	// Subject names the contract or tables that the error concerns. Detail describes only that subject.
	Subject, Detail string
	Locates         bool // see [Locatef]
}

// Code is the key of an entry in internal/health/runbook/messages.yaml, in the form area.name. Programs
// receive codes, so a released one keeps its meaning.
type Code string

// Area returns the part before the period.
func (c Code) Area() string {
	area, _, _ := strings.Cut(string(c), ".")
	return area
}

// Retry states when it is useful to try again.
type Retry uint8

// The values of Retry, from the strictest. Some errors indicate a wrong configuration at first, and a server that is briefly
// wrong once the configuration has worked.
const (
	Never            Retry = iota + 1 // even if the cause allows it
	AfterFirstRecord                  // once the connector has published a record
	AfterFirstStart                   // once the connector has stored a position
	// WithNewSession gives up an optional task such as a blocking snapshot, whose own query may be the cause.
	WithNewSession
	Always
)

// Class is the label of a session's end in logs and in cdcd_errors_total.
type Class string

// The classes of failures.
const (
	Source   Class = "source"
	Login    Class = "login"
	Sink     Class = "sink"
	Takeover Class = "takeover"
	Registry Class = "registry"
	Store    Class = "store"
	Cluster  Class = "cluster"
	Fatal    Class = "fatal"
	Panic    Class = "panic"
)

// The classes of restarts by design.
const (
	Schema   Class = "schema"
	Snapshot Class = "snapshot"
	Signal   Class = "signal"
	Rollback Class = "rollback"
	Owner    Class = "owner"
)

// IsPlanned reports whether errors of the class end a session by design.
func (c Class) IsPlanned() bool {
	return c == Schema || c == Snapshot || c == Signal || c == Rollback || c == Owner
}

// IsDelivery reports whether errors of the class come from a system that receives data.
func (c Class) IsDelivery() bool { return c == Sink || c == Takeover || c == Registry || c == Store }

func (c Class) link() Link {
	switch c {
	case Source, Login:
		return BinlogLink
	case Sink, Takeover:
		return TargetLink
	case Registry:
		return RegistryLink
	case Store, Cluster, Schema, Snapshot, Signal, Rollback, Owner:
		return NoLink
	case Fatal, Panic:
	}
	return ""
}

// Link is the system that causes an error.
type Link string

// The links, in the order of the data flow.
const (
	BinlogLink   Link = "Binlog"
	ArchiveLink  Link = "Archive"
	RegistryLink Link = "Registry"
	TargetLink   Link = "Target"
	// NoLink means that the cause is in cdcd or its configuration. [Of] returns "" instead.
	NoLink Link = "none"
)

// Loss describes the changes that a server or a topic lacks. Package loss chooses the consequences.
type Loss uint8

// The kinds of loss. If an error has several, the last one applies.
const (
	NoLoss       Loss = iota
	Uncompared        // nothing confirms that the server's history is the one that was read
	Contradicted      // like Uncompared, and it has another definition of a table
	Unlogged          // the server accepts writes without logging them
	RolledBack        // it has rolled back a transaction whose rows were published
	Behind            // it lacks transactions of another server

	Purged     // it has deleted the binlog after the position, which undoes no transaction
	Foreign    // the position is a file and offset of another server
	Forked     // like Behind, and it has continued their common history with its own transactions
	Renumbered // like Behind, and other MariaDB servers have used the missing sequence numbers
	Reset      // it lacks its own transactions, or those that were read from it
	Replaced   // it has other transactions under the position's GTIDs or offset
	Abandoned  // the connector or the operator discards a position that the server lacks
)

// LacksPosition reports whether an error with this loss means that the server cannot resume at the position.
func (l Loss) LacksPosition() bool { return l >= Purged }
