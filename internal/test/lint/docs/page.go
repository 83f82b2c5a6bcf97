package docs

import (
	"bytes"

	"github.com/yuin/goldmark/ast"

	"cdcd/internal/health/markdown"
)

// Page holds the parts of a Markdown page that can be checked.
type Page struct {
	Blocks     []Snippet // fenced or indented code
	Spans      []Snippet // inline code
	Links      []Snippet // link destinations
	Paragraphs []Snippet
	Anchors    markdown.Anchors
}

// Snippet is a piece of a page.
type Snippet struct {
	Line     int
	Section  string // the anchor of the heading above it
	Language string // the language tag of a fenced block
	Text     string
}

// Parse reads a page of GitHub Flavored Markdown.
func Parse(source []byte) Page {
	page := Page{Anchors: markdown.Anchors{}}
	var here Snippet
	add := func(to *[]Snippet, language, text []byte) {
		here.Language, here.Text = string(language), string(text)
		*to = append(*to, here)
	}
	markdown.Walk(markdown.Parse(source), func(node ast.Node) {
		if node.Type() == ast.TypeBlock && node.Lines().Len() > 0 {
			here.Line = 1 + bytes.Count(source[:node.Lines().At(0).Start], []byte("\n"))
		}
		switch n := node.(type) {
		case *ast.Heading:
			here.Section = page.Anchors.Add(string(markdown.PlainText(n, source)))
		case *ast.FencedCodeBlock:
			add(&page.Blocks, n.Language(source), n.Lines().Value(source))
		case *ast.CodeBlock:
			add(&page.Blocks, nil, n.Lines().Value(source))
		case *ast.Paragraph:
			add(&page.Paragraphs, nil, n.Lines().Value(source))
		case *ast.CodeSpan:
			add(&page.Spans, nil, markdown.PlainText(n, source))
		case *ast.Link:
			add(&page.Links, nil, n.Destination)
		case *ast.Image:
			add(&page.Links, nil, n.Destination)
		}
	})
	return page
}
