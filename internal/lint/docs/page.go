package docs

import (
	"bytes"
	"fmt"
	"regexp"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"
)

// Page holds the parts of a Markdown page that can be checked.
type Page struct {
	Blocks     []Snippet // fenced or indented code
	Spans      []Snippet // inline code
	Links      []Snippet // link destinations
	Paragraphs []Snippet
	Anchors    map[string]bool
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
	page := Page{Anchors: map[string]bool{}}
	var here Snippet
	add := func(to *[]Snippet, language, text []byte) {
		here.Language, here.Text = string(language), string(text)
		*to = append(*to, here)
	}
	document := goldmark.New(goldmark.WithExtensions(extension.Table)).Parser().Parse(text.NewReader(source))
	walk(document, func(node ast.Node) {
		if node.Type() == ast.TypeBlock && node.Lines().Len() > 0 {
			here.Line = 1 + bytes.Count(source[:node.Lines().At(0).Start], []byte("\n"))
		}
		switch n := node.(type) {
		case *ast.Heading:
			here.Section = page.addAnchor(string(plainText(n, source)))
		case *ast.FencedCodeBlock:
			add(&page.Blocks, n.Language(source), n.Lines().Value(source))
		case *ast.CodeBlock:
			add(&page.Blocks, nil, n.Lines().Value(source))
		case *ast.Paragraph:
			add(&page.Paragraphs, nil, n.Lines().Value(source))
		case *ast.CodeSpan:
			add(&page.Spans, nil, plainText(n, source))
		case *ast.Link:
			add(&page.Links, nil, n.Destination)
		case *ast.Image:
			add(&page.Links, nil, n.Destination)
		}
	})
	return page
}

var punctuation = regexp.MustCompile(`[^\pL\pN _-]`)

// addAnchor adds a heading's link anchor to the page and returns it. It derives the anchor as
// GitHub does.
func (p Page) addAnchor(heading string) string {
	base := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(heading), ""), " ", "-")
	anchor := base
	for n := 1; p.Anchors[anchor]; n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	p.Anchors[anchor] = true
	return anchor
}

func plainText(node ast.Node, source []byte) (plain []byte) {
	walk(node, func(n ast.Node) {
		if t, ok := n.(*ast.Text); ok {
			plain = append(plain, t.Value(source)...)
		}
	})
	return plain
}

func walk(node ast.Node, visit func(ast.Node)) {
	visit(node)
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		walk(child, visit)
	}
}
