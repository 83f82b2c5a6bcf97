package runbook

import (
	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"

	"cdcd/internal/health/manual"
	"cdcd/internal/health/markdown"
)

// Runbook is the parsed runbook. It is safe for concurrent use.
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

// Row is a row of a message table.
type Row struct {
	Remedy

	Fragments []string
	chapter   string // the anchor of the enclosing heading of level 1 or 2
}

// Load parses the embedded runbook. It takes milliseconds, so callers keep the result.
func Load() *Runbook {
	rows := readRows(manual.Parse(manual.Runbook))
	return &Runbook{rows: rows, patterns: compilePatterns(rows)}
}

// Rows returns the rows of all message tables. The caller must not modify them.
func (r *Runbook) Rows() []Row { return r.rows }

// readRows returns the rows of the message tables.
func readRows(p manual.Page) (rows []Row) {
	var section Row
	anchors := markdown.Anchors{}
	markdown.Walk(p.Document, func(node ast.Node) {
		switch n := node.(type) {
		case *ast.Heading:
			section.Section = p.Text(n)
			section.Anchor = anchors.Add(section.Section)
			if n.Level <= 2 {
				section.chapter = section.Anchor
			}
		case *tables.TableRow:
			if header := n.Parent().FirstChild(); p.Text(header.FirstChild()) == "message" {
				row := section
				row.Fragments = codeSpans(p, n.FirstChild())
				row.HTML, row.Text = p.HTML(n.LastChild()), p.Text(n.LastChild())
				rows = append(rows, row)
			}
		}
	})
	return rows
}

func codeSpans(p manual.Page, cell ast.Node) (spans []string) {
	markdown.Walk(cell, func(n ast.Node) {
		if n.Kind() == ast.KindCodeSpan {
			spans = append(spans, p.Text(n))
		}
	})
	return spans
}
