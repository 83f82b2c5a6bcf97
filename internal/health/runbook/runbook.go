package runbook

import (
	"cdcd/internal/health/manual"
	"cdcd/internal/health/markdown"
)

// Runbook is the parsed catalogue. It is safe for concurrent use.
type Runbook struct {
	rows     []Row
	patterns []pattern // the preferred one first
}

// Remedy is the runbook's advice for a message. It contains no part of the message.
type Remedy struct {
	HTML    string // trusted inline markup
	Text    string
	Section string // the heading above the remedy
	Anchor  string // the id of that heading
}

// Row is an entry of the catalogue.
type Row struct {
	Remedy

	Fragments []string
	chapter   string // the anchor of the enclosing chapter
}

// Load parses the embedded catalogue. It takes milliseconds, so callers keep the result.
func Load() *Runbook {
	rows := renderRows(parseCatalogue())
	return &Runbook{rows: rows, patterns: compilePatterns(rows)}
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
			rows = append(rows, Row{Remedy: remedy, Fragments: e.Match, chapter: chapter})
		}
	}
	return rows
}
