package runbook

import (
	"html"
	"regexp"
	"strings"

	"cdcd/internal/base/message"
	"cdcd/internal/health/manual"
	"cdcd/internal/health/markdown"
	"cdcd/internal/problem"
)

// Runbook is the parsed catalogue. It is safe for concurrent use.
type Runbook struct {
	rows     []Row
	byCode   map[problem.Code]*Row
	patterns []pattern // the preferred one first
}

// Remedy is the runbook's advice for a message. It contains no part of the message.
type Remedy struct {
	HTML    string // trusted inline markup
	Text    string
	Section string // the heading above the remedy
	Anchor  string // the id of that heading
	Resumes bool   // it resumes the connector, or links to a procedure that does
}

// connectorCommand matches a command of the catalogue that names a connector.
var connectorCommand = regexp.MustCompile(`cdcd ([a-z -]+?) CONNECTOR( TABLE)?((?: --[a-z-]+)*)`)

// For returns r with a connector's name in its commands.
func (r Remedy) For(connector string) Remedy {
	name := func(text string, escape func(string) string) string {
		return connectorCommand.ReplaceAllStringFunc(text, func(command string) string {
			parts := connectorCommand.FindStringSubmatch(command)
			return escape(message.Command(parts[1], strings.TrimSpace(parts[3]), append([]string{connector}, strings.Fields(parts[2])...)...))
		})
	}
	r.Text, r.HTML = name(r.Text, func(text string) string { return text }), name(r.HTML, html.EscapeString)
	return r
}

// Row is an entry of the catalogue.
type Row struct {
	Remedy

	Code      problem.Code // "" if the messages are only logged or printed
	Fragments []string
	chapter   string // the anchor of the enclosing chapter
}

// Load parses the embedded catalogue. It takes milliseconds, so callers keep the result.
func Load() *Runbook {
	rows := renderRows(parseCatalogue())
	r := &Runbook{rows: rows, byCode: map[problem.Code]*Row{}, patterns: compilePatterns(rows)}
	for i, row := range rows {
		if row.Code != "" && row.chapter != commandErrors {
			r.byCode[row.Code] = &rows[i]
		}
	}
	return r
}

// commandErrors is the chapter whose remedies are for the user of a command, not for a connector.
const commandErrors = "command-errors"

// Find returns the remedy for an error or warning of a connector or node. It searches the message only if
// it does not know the code, as for a node of another release. It does not allocate.
func (r *Runbook) Find(code problem.Code, message string) (Remedy, bool) {
	if row := r.byCode[code]; row != nil {
		return row.Remedy, true
	}
	return r.search(message)
}

// Rows returns all entries. The caller must not modify them.
func (r *Runbook) Rows() []Row { return r.rows }

func renderRows(sections []section) (rows []Row) {
	var chapter string
	anchors := markdown.Anchors{}
	for _, s := range sections {
		anchor := anchors.Add(s.Title)
		if !s.Subsection {
			chapter = anchor
		}
		for _, e := range s.Entries {
			p := manual.ParseCatalogue(e.Remedy)
			remedy := Remedy{HTML: p.HTML(p.Document.FirstChild()), Text: p.Text(p.Document), Section: s.Title, Anchor: anchor}
			remedy.Resumes = strings.Contains(e.Remedy, "#start-over") || strings.Contains(strings.ToLower(remedy.Text), "resume")
			rows = append(rows, Row{Remedy: remedy, Code: e.Code, Fragments: e.Match, chapter: chapter})
		}
	}
	return rows
}
