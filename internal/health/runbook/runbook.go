package runbook

import (
	"path"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"

	"cdcd/docs"
	"cdcd/internal/health/markdown"
)

// Runbook is the parsed runbook. It is safe for concurrent use.
type Runbook struct {
	html     string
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
	p := page{source: []byte(docs.Runbook()), renderer: markdown.NewRenderer()}
	document := markdown.Parse(p.source)
	rewriteLinks(document)
	rows := p.readSections(document)
	return &Runbook{html: p.renderChildren(document), rows: rows, patterns: compilePatterns(rows)}
}

// HTML returns the whole runbook as trusted markup, starting with its h1 element.
func (r *Runbook) HTML() string { return r.html }

// Rows returns the rows of all message tables. The caller must not modify them.
func (r *Runbook) Rows() []Row { return r.rows }

type page struct {
	source   []byte
	renderer renderer.Renderer
}

// readSections sets the id of each heading, and returns the rows of the message tables.
func (p page) readSections(document ast.Node) (rows []Row) {
	var section Row
	anchors := markdown.Anchors{}
	markdown.Walk(document, func(node ast.Node) {
		switch n := node.(type) {
		case *ast.Heading:
			section.Section = p.plainText(n)
			section.Anchor = anchors.Add(section.Section)
			n.SetAttributeString("id", section.Anchor)
			if n.Level <= 2 {
				section.chapter = section.Anchor
			}
		case *tables.TableRow:
			if header := n.Parent().FirstChild(); p.plainText(header.FirstChild()) == "message" {
				row := section
				row.Fragments = p.codeSpans(n.FirstChild())
				row.HTML, row.Text = p.renderChildren(n.LastChild()), p.plainText(n.LastChild())
				rows = append(rows, row)
			}
		}
	})
	return rows
}

func (p page) codeSpans(cell ast.Node) (spans []string) {
	markdown.Walk(cell, func(n ast.Node) {
		if n.Kind() == ast.KindCodeSpan {
			spans = append(spans, p.plainText(n))
		}
	})
	return spans
}

func (p page) plainText(n ast.Node) string { return string(markdown.PlainText(n, p.source)) }

func (p page) renderChildren(n ast.Node) string {
	var html strings.Builder
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		_ = p.renderer.Render(&html, p.source, child) // writing to a strings.Builder cannot fail
	}
	return html.String()
}

// rewriteLinks points the links within the runbook at /ui/runbook. A node serves no other page of
// the manual, so other links become text that names their destination.
func rewriteLinks(document ast.Node) {
	var links []*ast.Link
	markdown.Walk(document, func(n ast.Node) {
		if link, ok := n.(*ast.Link); ok {
			links = append(links, link)
		}
	})
	for _, link := range links {
		destination := string(link.Destination)
		switch file, _, _ := strings.Cut(destination, "#"); {
		case file == "":
			link.Destination = []byte("/ui/runbook" + destination)
		case strings.Contains(file, "://"):
			replaceLink(link, destination)
		default:
			replaceLink(link, path.Join("docs/guides", file))
		}
	}
}

func replaceLink(link *ast.Link, destination string) {
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+destination+")")))
}
