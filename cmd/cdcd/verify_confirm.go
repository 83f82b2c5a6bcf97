package main

import (
	"bufio"
	"context"
	"io"
	"os"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/verify"
)

// pipeTimeout limits the wait for a piped answer. A scheduler may leave an idle pipe open.
const pipeTimeout = 10 * time.Second

// confirmRepair prints the findings, and asks for the connector's name unless --yes is set.
func (v *verifier) confirmRepair(ctx context.Context, report *verify.Report) (bool, error) {
	v.progress.erase()
	out := v.cmd.OutOrStdout()
	if v.asJSON {
		out = v.cmd.ErrOrStderr()
	}
	if err := printText(out, formatVerifyReport(report, false)); err != nil {
		return false, err
	}
	v.cmd.PrintErrf("\nConnector %s will reread %s. It republishes those that have a row, and deletes those that have none.\n",
		event.Printable(report.Connector), humanize.Plural(countRepairable(report), "key"))
	keep := "do not name the table"
	if v.options.DeleteExtra && v.options.Marked {
		keep = "omit --delete-extra"
	} else if v.options.DeleteExtra {
		keep = "use --marked instead of --delete-extra"
	}
	for _, r := range report.Results {
		if r.Repairable > 0 {
			v.cmd.PrintErrf("  %s: %s; the topic has %s\n", event.Printable(r.Topic), humanize.Plan(r.Plan), humanize.Plural(int(r.LiveKeys()), "key"))
		}
		if n := r.Released(); n > 0 {
			v.cmd.PrintErrf("    This deletes %s that the configuration retains. To keep such keys, %s.\n", humanize.Plural(int(n), "key"), keep)
		}
	}
	if !v.yes {
		v.cmd.PrintErr("Type the connector's name to continue: ")
		v.declined = v.answers.readLine(ctx) != report.Connector
	}
	v.cmd.PrintErrln()
	if v.declined {
		v.cmd.PrintErrln("The repair was not confirmed. Nothing was changed.")
	}
	return !v.declined, ctx.Err()
}

// answerReader reads confirmations from standard input. It must not be used after a cancellation.
type answerReader struct {
	input    *bufio.Reader
	terminal bool
}

func newAnswerReader(r io.Reader) *answerReader {
	file, ok := r.(*os.File)
	return &answerReader{input: bufio.NewReader(r), terminal: ok && screenOf(file) != nil}
}

// available reports whether the input is a terminal or provides data within pipeTimeout.
func (a *answerReader) available(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, pipeTimeout)
	defer cancel()
	return a.terminal || readUntilCanceled(ctx, func() ([]byte, error) { return a.input.Peek(1) }) != ""
}

func (a *answerReader) readLine(ctx context.Context) string {
	return strings.TrimSpace(readUntilCanceled(ctx, func() ([]byte, error) { return a.input.ReadBytes('\n') }))
}

// readUntilCanceled returns "" if ctx ends first. It then abandons the read, because a read from
// standard input cannot be canceled.
func readUntilCanceled(ctx context.Context, read func() ([]byte, error)) string {
	result := make(chan string, 1)
	go func() {
		data, _ := read() // an error ends the answer
		result <- string(data)
	}()
	select {
	case data := <-result:
		return data
	case <-ctx.Done():
		return ""
	}
}
