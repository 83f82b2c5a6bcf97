package runbook

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// unseen lists the named errors that are used only for control flow and are never shown.
var unseen = []string{
	"sink: closed", "sink: aborted", "sink: request was canceled", "sink: the connection's SASL session is about to expire",
	"sink: printed the requested number of records", "the stream reached its end position", "binlog streaming stopped for a blocking snapshot",
	"the connector's assignment to this node was removed or changed", "the transform's result depends on a value in the row", "the value depends on the row",
	"the payload is not a JSON object or array with consistent types", "cannot parse the literal as a type other than string",
}

// TestRunbook: docs/guides/runbook.md explains each message that an operator may look up, once,
// and no message that cdcd does not have.
func TestRunbook(t *testing.T) {
	messages, rows := readMessages(t), readRows(t)
	for _, m := range messages {
		if !m.needsEntry() || isUnseen(m) {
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
				t.Errorf("docs/guides/runbook.md explains %q, which is not in any message", quote)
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

// readRows returns the rows of the tables whose first column is headed "message".
func readRows(t *testing.T) (rows []row) {
	t.Helper()
	text, err := os.ReadFile("../../../docs/guides/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	quotes := false
	for line := range strings.Lines(string(text)) {
		cells := strings.Split(line, " | ")
		first, isRow := strings.CutPrefix(cells[0], "| ")
		switch {
		case !strings.HasPrefix(line, "|"):
			quotes = false
		case first == "message":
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
