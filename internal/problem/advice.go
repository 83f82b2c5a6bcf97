package problem

import (
	"fmt"
	"slices"
	"strings"
	"unicode"

	"cdcd/internal/base/message"
)

// Advice is the next step for a person at a terminal.
type Advice struct {
	format   string
	commands []Command
}

// Advise returns advice whose constant format has a %s for each command. It continues the message's
// sentence unless it starts with a capital letter.
func Advise(format string, commands ...Command) Advice { return Advice{format, commands} }

// StartOver returns the advice to skip to the end of the binlog, after a constant introduction.
func StartOver(introduction string) Advice {
	if introduction == "" {
		return Advise("start over with %s, then run %s", ResetOffsets("now"), Repair())
	}
	return Advise(introduction+" start over with %s, then run %s", ResetOffsets("now"), Repair())
}

// Command is a cdcd command without the connector's name.
type Command struct {
	name  string
	flags string // quoted for a shell
}

const (
	resetOffsets = "offsets reset"
	setSchema    = "schema set"
	verify       = "verify"
)

// ResetOffsets returns the command that changes a connector's position.
func ResetOffsets(to string) Command { return Command{resetOffsets, "--to " + message.ShellWord(to)} }

// ResetToPosition is like [ResetOffsets], for a GTID set or FILE:OFFSET.
func ResetToPosition(position string) Command {
	return Command{resetOffsets, "--to " + message.ShellQuote(position)}
}

// SetSchema returns the command that supplies a table's definition from a transaction onward.
func SetSchema(table, transaction string) Command {
	return Command{setSchema, "--table " + message.ShellWord(table) + " --from " + message.ShellWord(transaction) + " --file definition.sql"}
}

// Repair returns the command that repairs a connector's topics. The topics must have a mark until then,
// so it follows a command that sets one, or belongs to a kind whose Loss does.
func Repair() Command { return Command{verify, "--repair --restart"} }

// Resume returns the command that starts a failed connector.
func Resume() Command { return Command{name: "connectors resume"} }

// Restart returns the command that restarts a connector and its archiver.
func Restart() Command { return Command{name: "connectors restart"} }

// VerifyArchive returns the command that checks a connector's binlog archive.
func VerifyArchive() Command { return Command{name: "archive verify"} }

// For returns the command line for a shell. It includes the stop that the command requires.
func (c Command) For(connector string) string {
	line := message.Command(c.name, c.flags, connector)
	if c.needsStop() {
		return message.Command("connectors stop", "", connector) + " && " + line + " && " + Resume().For(connector)
	}
	return line
}

// needsStop is true even for a connector that has failed.
func (c Command) needsStop() bool { return c.name == resetOffsets || c.name == setSchema }

func (a Advice) render(connector string) string {
	lines := make([]any, len(a.commands))
	for i, c := range a.commands {
		lines[i] = c.For(connector)
	}
	separator := "; "
	if unicode.IsUpper(rune(a.format[0])) {
		separator = ". "
	}
	return separator + fmt.Sprintf(a.format, lines...)
}

// Placeholder stands for the connector's name if the caller of [Explain] does not know it.
const Placeholder = "NAME"

// Explain returns err with its advice in the message, that of the causes first. It appends no advice twice,
// even if it is called again.
func Explain(err error, connector string) error {
	advice := listAdvice(nil, err)
	if len(advice) == 0 {
		return err
	}
	var text strings.Builder
	for _, a := range advice {
		text.WriteString(a.render(connector))
	}
	return &explainedError{err, text.String()}
}

// WithoutAdvice returns err for a caller that makes its advice obsolete.
func WithoutAdvice(err error) error { return &explainedError{err: err} }

// AdvisesSchema reports whether the advice of err includes [SetSchema].
func AdvisesSchema(err error) bool {
	return slices.ContainsFunc(listAdvice(nil, err), func(a Advice) bool {
		return slices.ContainsFunc(a.commands, func(c Command) bool { return c.name == setSchema })
	})
}

// explainedError hides the advice of its cause.
type explainedError struct {
	err    error
	advice string
}

func (e *explainedError) Error() string { return e.err.Error() + e.advice }
func (e *explainedError) Unwrap() error { return e.err }

func listAdvice(list []Advice, err error) []Advice {
	switch e := err.(type) { //nolint:errorlint // only this error, not its causes
	case *explainedError:
		return list
	case quotedError:
		return listAdvice(list, e.err)
	}
	for _, cause := range causesOf(err) {
		list = listAdvice(list, cause)
	}
	k, _ := declaredBy(err)
	if k.Advice.format == "" || slices.ContainsFunc(list, func(a Advice) bool { return a.format == k.Advice.format }) {
		return list
	}
	return append(list, k.Advice)
}
