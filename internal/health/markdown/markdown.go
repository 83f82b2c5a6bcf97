package markdown

import (
	"fmt"
	"strings"
	"unicode"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer"
	"github.com/yuin/goldmark/text"
)

// newDialect aligns table cells with attributes, because the status page forbids inline styles.
func newDialect() goldmark.Markdown {
	return goldmark.New(goldmark.WithExtensions(extension.NewTable(extension.WithTableCellAlignMethod(extension.TableCellAlignAttribute))))
}

// Parse returns the syntax tree of a page.
func Parse(source []byte) ast.Node { return newDialect().Parser().Parse(text.NewReader(source)) }

// NewRenderer returns an HTML renderer that omits raw HTML.
func NewRenderer() renderer.Renderer { return newDialect().Renderer() }

// Walk visits a node and its descendants in document order.
func Walk(node ast.Node, visit func(ast.Node)) {
	visit(node)
	for child := node.FirstChild(); child != nil; child = child.NextSibling() {
		Walk(child, visit)
	}
}

// PlainText returns a node's text without markup.
func PlainText(node ast.Node, source []byte) (plain []byte) {
	Walk(node, func(n ast.Node) {
		switch n := n.(type) {
		case *ast.Text:
			plain = append(plain, n.Value(source)...)
		case *ast.String:
			plain = append(plain, n.Value...)
		}
	})
	return plain
}

// Anchors is the set of a page's link anchors.
type Anchors map[string]bool

// Add adds the anchor that GitHub derives from a heading, and returns it.
func (a Anchors) Add(heading string) string {
	base := strings.Map(func(r rune) rune {
		switch {
		case r == ' ' || r == '-':
			return '-'
		case r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r):
			return unicode.ToLower(r)
		}
		return -1
	}, heading)
	anchor := base
	for n := 1; a[anchor]; n++ {
		anchor = fmt.Sprintf("%s-%d", base, n)
	}
	a[anchor] = true
	return anchor
}
