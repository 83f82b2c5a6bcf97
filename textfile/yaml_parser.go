package textfile

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/lexer"
	"github.com/goccy/go-yaml/parser"
	"github.com/goccy/go-yaml/token"
)

// Limits for a YAML file, summarized in docs/reference/limits.md. The YAML library has no limits of
// its own, and a small file can be expensive to parse: the library stores the full path (such
// as $.a.b[0]) of each node, and its running time grows quadratically with the number of
// mapping keys and empty values.
const (
	maxYAMLBytes      = 4 << 20
	maxYAMLIndicators = 250_000
	maxYAMLDepth      = 100
	// maxYAMLKeys limits the keys in one block mapping. The limit is lower if a file has
	// several large mappings, because their quadratic parsing costs are added up.
	maxYAMLKeys      = 10_000
	maxYAMLEmpty     = 5000 // keys or list entries without a value, per document
	maxYAMLPathBytes = 32 << 20
	maxAliasNodes    = 500_000
	maxAliasBytes    = 16 << 20
)

// yamlIndicators are the characters that can start or end a YAML token. They are counted in
// advance to limit the lexer's memory use, because the lexer cannot be interrupted.
const yamlIndicators = "[]{},:-?&*!#'\"\n\r"

// YAMLParser parses the YAML documents of one file, and applies the size and complexity limits
// to their total. The zero value is ready to use.
type YAMLParser struct {
	bytes, indicators, pathBytes, keyPairs int
	aliased                                yamlSize
}

// Parse parses a part of a YAML file. skippedLines is the number of lines before that part, and
// is added to line numbers. Errors never quote values from the text.
func (p *YAMLParser) Parse(text string, skippedLines int) (*ast.File, error) {
	if err := p.checkText(text); err != nil {
		return nil, err
	}
	tokens := lexer.Tokenize(text)
	for _, t := range tokens {
		t.Position.Line += skippedLines
	}
	if err := p.checkStructure(tokens); err != nil {
		return nil, err
	}
	file, err := parser.Parse(tokens, 0)
	if err != nil {
		return nil, PlainYAML([]byte(strings.Repeat("\n", skippedLines)+text), err)
	}
	aliases := &aliasCounter{anchors: map[string]yamlSize{}, aliased: &p.aliased}
	for _, document := range file.Docs {
		ast.Walk(aliases, document)
	}
	return file, aliases.err
}

func (p *YAMLParser) checkText(text string) error {
	if p.bytes += len(text); p.bytes > maxYAMLBytes {
		return fmt.Errorf("the file %w of %d MiB for YAML", ErrLimit, maxYAMLBytes>>20)
	}
	for _, c := range yamlIndicators {
		p.indicators += strings.Count(text, string(c))
	}
	if p.indicators > maxYAMLIndicators {
		return fmt.Errorf("the file %w of %d line breaks and punctuation marks", ErrLimit, maxYAMLIndicators)
	}
	return nil
}

func errYAMLLimit(t *token.Token, limit int, unit string) error {
	return fmt.Errorf("line %d %w of %d %s", t.Position.Line, ErrLimit, limit, unit)
}

// yamlCollection is a YAML mapping or sequence whose end has not been reached yet.
type yamlCollection struct {
	flow bool
	// The mapping field is true for a flow mapping ({...}). The keyed field is true once the
	// colon of its current entry has been read.
	mapping, keyed bool
	// indent increases with the indentation of a block collection. It is 0 for [...] and {...}.
	indent  int
	entries int
	path    int // length of the current entry's path, such as $.a.b[0]
}

// yamlStack holds the mappings and sequences that enclose the current token, outermost first.
// Element 0 represents the document itself.
type yamlStack []yamlCollection

func (s yamlStack) top() *yamlCollection { return &s[len(s)-1] }

// addEntry counts an entry of the innermost collection.
func (s yamlStack) addEntry(keyLength int) {
	const separator = 4 // approximate bytes that "." or "[12]" adds to a path
	s.top().entries++
	s.top().path = s[len(s)-2].path + separator + keyLength
}

// enterBlock pops the block mappings and sequences that are indented deeper than the given
// indentation. It then pushes a new one, unless one is already open at that indentation.
func (s yamlStack) enterBlock(indent int) yamlStack {
	for !s.top().flow && s.top().indent > indent {
		s = s[:len(s)-1]
	}
	if s.top().flow || s.top().indent < indent {
		s = append(s, yamlCollection{indent: indent})
	}
	return s
}

// leaveFlow pops the innermost [...] or {...} collection, if there is one.
func (s yamlStack) leaveFlow() yamlStack {
	for i := len(s) - 1; i > 0; i-- {
		if s[i].flow {
			return s[:i]
		}
	}
	return s
}

// yamlStructure estimates the structure of a document from its tokens.
type yamlStructure struct {
	stack yamlStack
	// node is the first token of the current key or value. For "&a x", it is the anchor.
	node      *token.Token
	keyLength int
	keyPairs  int // sum of n*(n-1)/2 over block mappings of n keys: the parsing cost
	// The total number of mapping and sequence entries, and the number of entries with a value.
	// The difference is the number of empty values.
	entries, values int
}

func (s *yamlStructure) addToken(t *token.Token) {
	depth := len(s.stack)
	switch t.Type {
	case token.CommentType:
		return
	case token.SequenceStartType, token.MappingStartType:
		s.stack = append(s.stack, yamlCollection{flow: true, mapping: t.Type == token.MappingStartType})
		s.stack.addEntry(0)
	case token.SequenceEndType, token.MappingEndType:
		s.stack = s.stack.leaveFlow()
	case token.CollectEntryType:
		if top := s.stack.top(); top.mapping && !top.keyed { // a key without a value, as in {a, b}
			s.entries, s.values = s.entries+1, s.values-1
		}
		s.stack.top().keyed = false
		if depth > 1 {
			s.stack.addEntry(0)
		}
	case token.SequenceEntryType, token.MappingKeyType:
		s.stack = s.stack.enterBlock(2*t.Position.Column + 1) // +1 nests a "-" under a key in the same column
		s.stack.addEntry(0)
		s.entries++
	case token.MappingValueType:
		s.addKey(t)
	default:
		if s.node == nil || s.node.Position.Line != t.Position.Line {
			s.node, s.keyLength = t, 0
			s.values++
		}
		s.keyLength += len(t.Value)
		return
	}
	s.node = nil
	if len(s.stack) > depth {
		s.values++
	}
}

// addKey handles the colon after a mapping key. The key was counted as a value when it was
// read, so addKey corrects the counts.
func (s *yamlStructure) addKey(colon *token.Token) {
	s.entries++
	if s.node != nil {
		s.values--
	}
	if s.stack.top().flow {
		s.stack.top().path += s.keyLength
		s.stack.top().keyed = true
		return
	}
	s.stack = s.stack.enterBlock(2 * max(cmp.Or(s.node, colon).Position.Column, 1))
	s.stack.addEntry(s.keyLength)
	s.keyPairs += s.stack.top().entries - 1
}

// checkStructure enforces the nesting and size limits on a document's tokens. It runs before
// parsing, because the parser cannot be interrupted.
func (p *YAMLParser) checkStructure(tokens token.Tokens) error {
	s := yamlStructure{stack: yamlStack{{}}, keyPairs: p.keyPairs}
	for _, t := range tokens {
		s.addToken(t)
		p.keyPairs = s.keyPairs
		switch p.pathBytes += s.stack.top().path; {
		case len(s.stack)-1 > maxYAMLDepth:
			return errYAMLLimit(t, maxYAMLDepth, "levels of nesting")
		case p.keyPairs > maxYAMLKeys*maxYAMLKeys/2:
			return errYAMLLimit(t, maxYAMLKeys, "keys in a mapping (fewer if the file has several large mappings)")
		case s.entries-s.values > maxYAMLEmpty:
			return errYAMLLimit(t, maxYAMLEmpty, "empty values in a document")
		case p.pathBytes > maxYAMLPathBytes:
			return errYAMLLimit(t, maxYAMLPathBytes>>20, "MiB for the paths of all keys and values")
		}
	}
	return nil
}

// yamlSize is the size of a node with its aliases expanded.
type yamlSize struct{ nodes, bytes int }

func (s *yamlSize) add(other yamlSize) {
	s.nodes += other.nodes
	s.bytes += other.bytes
}

// aliasCounter computes the size that YAML aliases would have if expanded, without expanding
// them.
type aliasCounter struct {
	anchors map[string]yamlSize
	total   yamlSize  // expanded size of all nodes visited so far
	aliased *yamlSize // expanded size of all aliases in the file so far
	err     error
}

// Visit implements [ast.Visitor].
func (c *aliasCounter) Visit(node ast.Node) ast.Visitor {
	if node == nil || c.err != nil {
		return nil
	}
	switch n := node.(type) {
	case *ast.AnchorNode:
		before := c.total
		ast.Walk(c, n.Value)
		c.anchors[n.Name.GetToken().Value] = yamlSize{c.total.nodes - before.nodes, c.total.bytes - before.bytes}
		return nil
	case *ast.AliasNode:
		size := c.anchors[n.Value.GetToken().Value]
		c.total.add(size)
		c.aliased.add(size)
		switch {
		case c.aliased.nodes > maxAliasNodes:
			c.err = errYAMLLimit(n.GetToken(), maxAliasNodes, "nodes that aliases expand to")
		case c.aliased.bytes > maxAliasBytes:
			c.err = errYAMLLimit(n.GetToken(), maxAliasBytes>>20, "MiB that aliases expand to")
		}
		return nil
	case *ast.StringNode:
		c.total.bytes += len(n.Value)
	}
	c.total.nodes++
	return c
}
