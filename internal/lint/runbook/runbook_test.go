package runbook

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// unseen are errors with a name that steer the program and are never shown.
var unseen = []string{
	"sink: closed", "sink: aborted", "sink: exchange was abandoned", "sink: the login of the connection expires",
	"sink: printed the records asked for", "the stream is there", "the stream stops for a blocking snapshot",
	"the connector is not to run here any more", "a transform asks for a value of the row", "the value depends on the row",
	"the payload is not a JSON object or array with consistent types", "no credentials here", "the literal is a string",
}

// TestRunbook: docs/guides/runbook.md explains each message that an operator may look up, once,
// and no message that cdcd does not have.
func TestRunbook(t *testing.T) {
	messages, rows := readMessages(t), readRows(t)
	for _, m := range messages {
		if !m.counts() || isUnseen(m) {
			continue
		}
		var in []string
		for _, r := range rows {
			if r.explains(m) {
				in = append(in, r.line)
			}
		}
		switch len(in) {
		case 0:
			t.Errorf("%s: not in docs/guides/runbook.md: %q", m.where, m.text)
		case 1:
		default:
			t.Errorf("%s: %q is explained more than once in docs/guides/runbook.md:\n%s", m.where, m.text, strings.Join(in, "\n"))
		}
	}
	for _, r := range rows {
		for _, quote := range r.quotes {
			if !slices.ContainsFunc(messages, func(m message) bool { return strings.Contains(m.text, quote) }) {
				t.Errorf("docs/guides/runbook.md explains %q, which cdcd does not say", quote)
			}
		}
	}
	for _, text := range unseen {
		if !slices.ContainsFunc(messages, func(m message) bool { return strings.HasPrefix(m.text, text) }) {
			t.Errorf("there is no error %q any more", text)
		}
	}
}

func isUnseen(m message) bool {
	return slices.ContainsFunc(unseen, func(text string) bool { return strings.HasPrefix(m.text, text) })
}

// row is a row of the runbook's tables. Its first cell quotes parts of messages.
type row struct {
	line   string
	quotes []string
}

func (r row) explains(m message) bool {
	return slices.ContainsFunc(r.quotes, func(quote string) bool { return strings.Contains(m.text, quote) })
}

var quoted = regexp.MustCompile("`([^`]+)`")

// readRows returns the rows of the tables whose head says that messages are quoted.
func readRows(t *testing.T) (rows []row) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/guides/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	heads := []string{"the reason says", "the log says", "you see", "it does not run", "it runs, but", "the answer"}
	quotes := false
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, " | ")
		first, isRow := strings.CutPrefix(cells[0], "| ")
		switch {
		case !strings.HasPrefix(line, "|"):
			quotes = false
		case slices.Contains(heads, first):
			quotes = true
		case quotes && isRow:
			r := row{line: strings.TrimSpace(line)}
			for _, m := range quoted.FindAllStringSubmatch(first, -1) {
				r.quotes = append(r.quotes, m[1])
			}
			rows = append(rows, r)
		}
	}
	if len(rows) == 0 {
		t.Fatal("docs/guides/runbook.md quotes no message")
	}
	return rows
}
