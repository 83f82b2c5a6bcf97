package manual

import (
	"io/fs"
	"path"
	"strings"

	"github.com/yuin/goldmark/ast"
	tables "github.com/yuin/goldmark/extension/ast"
	"github.com/yuin/goldmark/renderer"

	"cdcd/docs"
	"cdcd/internal/health/markdown"
)

// Runbook is the name of the runbook.
const Runbook = "guides/runbook.md"

// Names returns the names of all embedded pages.
func Names() []string {
	names, _ := fs.Glob(docs.Pages(), "*/*.md") // the pattern is valid
	return names
}

// URL returns the path at which a node serves a page, or "" if the page is not embedded.
func URL(name string) string {
	if info, err := fs.Stat(docs.Pages(), name); err != nil || info.IsDir() {
		return ""
	}
	if name == Runbook {
		return "/ui/runbook"
	}
	return "/ui/docs/" + name
}

// Page is a parsed page. Its headings have ids, and its links lead only to embedded pages.
type Page struct {
	Document ast.Node

	name     string
	source   []byte
	renderer renderer.Renderer
}

// Parse parses one of the pages that [Names] returns.
func Parse(name string) Page {
	source, _ := fs.ReadFile(docs.Pages(), name) // reading an embedded file cannot fail
	p := Page{Document: markdown.Parse(source), name: name, source: source, renderer: markdown.NewRenderer()}
	var links []*ast.Link
	anchors := markdown.Anchors{}
	markdown.Walk(p.Document, func(node ast.Node) {
		switch n := node.(type) {
		case *ast.Heading:
			n.SetAttributeString("id", anchors.Add(p.Text(n)))
		case *ast.Link:
			links = append(links, n)
		case *tables.TableRow:
			p.labelCells(n)
		}
	})
	for _, link := range links {
		p.rewriteLink(link)
	}
	return p
}

// Text returns a node's text without markup.
func (p Page) Text(n ast.Node) string { return string(markdown.PlainText(n, p.source)) }

// HTML returns a node's children as trusted markup.
func (p Page) HTML(n ast.Node) string {
	var html strings.Builder
	for child := n.FirstChild(); child != nil; child = child.NextSibling() {
		_ = p.renderer.Render(&html, p.source, child) // writing to a strings.Builder cannot fail
	}
	return html.String()
}

// labelCells adds the column titles to a row of a wide table, because a narrow screen hides the header.
func (p Page) labelCells(row ast.Node) {
	if row.ChildCount() <= 2 {
		return
	}
	title := row.Parent().FirstChild().FirstChild()
	for cell := row.FirstChild().NextSibling(); cell != nil; cell = cell.NextSibling() {
		title = title.NextSibling()
		cell.SetAttributeString("data-label", p.Text(title))
	}
}

// rewriteLink points a link at the node. If the destination is not embedded, the link becomes text
// that names it.
func (p Page) rewriteLink(link *ast.Link) {
	destination := string(link.Destination)
	if strings.Contains(destination, "://") {
		replaceLink(link, destination)
		return
	}
	file, _, _ := strings.Cut(destination, "#")
	name := p.name
	if file != "" {
		name = path.Join(path.Dir(p.name), file)
	}
	if target := URL(name); target != "" {
		link.Destination = []byte(target + destination[len(file):])
	} else {
		replaceLink(link, path.Join("docs", name))
	}
}

func replaceLink(link *ast.Link, destination string) {
	parent := link.Parent()
	for link.HasChildren() {
		parent.InsertBefore(parent, link, link.FirstChild())
	}
	parent.ReplaceChild(parent, link, ast.NewString([]byte(" ("+destination+")")))
}
