package mark

import (
	"slices"

	"cdcd/internal/base/message"
)

// The values of [Mark.Unverifiable] that restrict snapshots, in order of precedence. They are stored.
const (
	Outbox     = "the table is an outbox"
	NoStream   = "snapshot.mode does not stream changes"
	Overridden = "the table has a select override"
	Keyless    = "the table has no key"
)

// FixCommand returns the shell command that repairs the output or, if none can, dismisses the mark.
func (m Mark) FixCommand(connector string) string {
	name, table := message.ShellWord(connector), m.Output.Table.String()
	switch {
	case m.Unverifiable == "":
		return "cdcd verify " + name + " --marked --repair"
	case m.IsRepairable():
		return message.SnapshotCommand(connector, m.Unverifiable == Keyless, table)
	}
	command := "cdcd marks dismiss " + name + " --table " + message.ShellWord(table)
	if m.Output.Contract != "" {
		command += " --contract " + message.ShellWord(m.Output.Contract)
	}
	return command + " --reason " + string(m.Reason)
}

// IsRepairable reports whether a verification or a snapshot can clear the mark. A snapshot of an outbox
// would repeat its events, and that of a signal ignores an override.
func (m Mark) IsRepairable() bool {
	return m.Unverifiable == "" || m.SnapshotRepairs() && m.Dropped.IsZero() && !slices.Contains([]string{Outbox, NoStream, Overridden}, m.Unverifiable)
}
