package contract

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/goccy/go-yaml/ast"

	"cdcd/internal/base/message"
	"cdcd/internal/base/panics"
	"cdcd/textfile"
)

// Error is an error in the text of a contract. Lines and columns start at 1.
type Error = message.PositionError

type position struct {
	file         string
	line, column int
}

// fail panics with an *Error, which panics.RecoverAbort returns.
func (p position) fail(format string, args ...any) {
	panics.Abort(&Error{File: p.file, Line: max(p.line, 1), Column: max(p.column, 1), Message: fmt.Sprintf(format, args...)})
}

// advance returns the position after text.
func (p position) advance(text string) position {
	if i := strings.LastIndexByte(text, '\n'); i >= 0 {
		p.line, p.column, text = p.line+strings.Count(text, "\n"), 1, text[i+1:]
	}
	p.column += utf8.RuneCountInString(text)
	return p
}

// locate returns the position of a byte offset in the scalar that starts at p. It skips the
// quotes and indentation that YAML has removed from the scalar.
func (p position) locate(lines []string, scalar string, offset int) position {
	raw := []rune(strings.Join(lines[min(p.line-1, len(lines)):], "\n"))
	raw = raw[min(max(p.column-1, 0), len(raw)):]
	end := 0
	for i, r := range scalar {
		if unicode.IsSpace(r) {
			continue
		}
		skipped := slices.Index(raw[end:], r)
		if skipped < 0 {
			return p
		}
		end += skipped
		if i >= offset {
			break
		}
		end++
	}
	return p.advance(string(raw[:end]))
}

type nodeKind uint8

const (
	nullNode nodeKind = iota
	scalarNode
	listNode
	mappingNode
)

// node is a YAML value. A scalar keeps its spelling, so that names such as on, true and 010 are
// not converted.
type node struct {
	position
	kind        nodeKind
	text        string
	keys, items []*node // a mapping has one key for each item
}

var (
	yamlErrorPosition = regexp.MustCompile(`^(?:\[(\d+):(\d+)\] |line (\d+))`)
	leadingNegation   = regexp.MustCompile(`(?m)^(?:[^#\n]*[ {,])?(?:where|when):\s+!`)
)

const tagMessage = "YAML reads a leading ! as a tag; put the whole value in double quotes"

// readDocument parses the YAML document at start.
func readDocument(yaml *textfile.YAMLParser, text string, start position) *node {
	file, err := yaml.Parse(text, start.line-1)
	if err != nil {
		failSyntax(err.Error(), text, start)
	}
	if len(file.Docs) != 1 {
		start.fail("invalid document separator; write --- on a line of its own")
	}
	return convertNode(file.Docs[0].Body, start, map[string]*node{})
}

func failSyntax(message, text string, at position) {
	if m := leadingNegation.FindStringIndex(text); m != nil {
		at.advance(text[:m[1]-1]).fail(tagMessage)
	}
	if m := yamlErrorPosition.FindStringSubmatch(message); m != nil {
		at.line, _ = strconv.Atoi(m[1] + m[3])
		at.column, _ = strconv.Atoi(m[2])
		switch rest := message[len(m[0]):]; {
		case m[3] != "":
			message = "the line" + rest
		case strings.Contains(rest, "already defined"):
			message = rest + ", or separate contracts with ---"
		default:
			message = "invalid YAML; check the indentation and brackets, and put conditions in double quotes"
		}
	}
	at.fail("%s", message)
}

// convertNode converts a syntax tree. An alias shares the node of its anchor.
func convertNode(from ast.Node, parent position, anchors map[string]*node) *node {
	n := &node{position: parent}
	if from == nil {
		return n
	}
	t := from.GetToken()
	n.line, n.column = t.Position.Line, t.Position.Column
	switch from := from.(type) {
	case *ast.NullNode:
	case *ast.AnchorNode:
		n = convertNode(from.Value, n.position, anchors)
		anchors[from.Name.GetToken().Value] = n
	case *ast.AliasNode:
		target := anchors[from.Value.GetToken().Value]
		if target == nil {
			n.fail("unknown alias; define its anchor earlier in the same contract, or quote the value")
		}
		return target
	case *ast.TagNode:
		n.fail(tagMessage)
	case *ast.SequenceNode:
		n.kind = listNode
		for _, item := range from.Values {
			n.items = append(n.items, convertNode(item, n.position, anchors))
		}
	case *ast.MappingNode:
		n.kind = mappingNode
		for _, entry := range from.Values {
			n.keys = append(n.keys, convertNode(entry.Key, n.position, anchors))
			n.items = append(n.items, convertNode(entry.Value, n.position, anchors))
		}
		if !from.IsFlowStyle && len(n.keys) > 0 {
			n.position = n.keys[0].position
		}
	case *ast.LiteralNode:
		n.kind, n.text = scalarNode, from.Value.Value
	case ast.ScalarNode:
		n.kind, n.text = scalarNode, t.Value
	default:
		n.fail("unsupported YAML syntax; use only mappings, lists and strings")
	}
	return n
}

// checkKeys requires a mapping with no other keys than the allowed ones.
func (n *node) checkKeys(allowed ...string) {
	if n.kind != mappingNode {
		n.fail("expected a mapping; its keys are %s", strings.Join(allowed, ", "))
	}
	for i, key := range n.keys {
		switch {
		case !slices.Contains(allowed, key.text) && i > 0 && n.items[i].kind == nullNode && n.items[i-1].line == key.line:
			n.items[i-1].fail(`a comma ends a value inside {…}; put the value in quotes, as in "decimal(12,2)"`)
		case !slices.Contains(allowed, key.text):
			key.fail("unknown key; the keys here are %s", strings.Join(allowed, ", "))
		case n.keyIndex(key.text) != i:
			key.fail("duplicate key %s; remove one", key.text)
		}
	}
}

func (n *node) keyIndex(key string) int {
	return slices.IndexFunc(n.keys, func(k *node) bool { return k.text == key })
}

// get returns the value of a key, or nil.
func (n *node) get(key string) *node {
	if i := n.keyIndex(key); i >= 0 {
		return n.items[i]
	}
	return nil
}

// positionOf returns the position of a key's value, or that of n if the key is absent.
func (n *node) positionOf(key string) position {
	return cmp.Or(n.get(key), n).position
}

func (n *node) require(key, example string) *node {
	value := n.get(key)
	if value == nil {
		n.fail("%s is missing; add it, as in %[1]s: %s", key, example)
	}
	return value
}

func (n *node) scalar() string {
	switch {
	case n.kind == nullNode:
		n.fail(`the value is missing; add one, or write "null" in quotes if that is the name`)
	case n.kind != scalarNode:
		n.fail("expected a string; quote a value that starts with a bracket or contains a colon")
	case n.text == "":
		n.fail("the value is empty; add one")
	}
	return n.text
}

// list returns from 1 to limit items. A single value is a list of one item.
func (n *node) list(limit int) []*node {
	switch {
	case n.kind == mappingNode:
		n.fail(`expected a list; start each item with "- "`)
	case n.kind != listNode:
		return []*node{n}
	case len(n.items) == 0:
		n.fail("the list is empty; add an item")
	case len(n.items) > limit:
		n.items[limit].fail("the list exceeds the limit of %d items; remove some", limit)
	}
	return n.items
}

// choice returns a scalar that must be one of the options.
func (n *node) choice(options ...string) string {
	if !slices.Contains(options, n.text) {
		n.fail("invalid value; use one of %s", strings.Join(options, ", "))
	}
	return n.text
}

func (n *node) flag(key string, fallback bool) bool {
	if value := n.get(key); value != nil {
		return value.choice("true", "false") == "true"
	}
	return fallback
}

func (n *node) doc() string {
	if value := n.get("doc"); value != nil && (value.text != "" || value.items != nil) {
		return value.scalar()
	}
	return ""
}
