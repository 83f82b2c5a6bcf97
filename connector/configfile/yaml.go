package configfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml/ast"

	"cdcd/textfile"
)

// parseYAML decodes each document into the same types as parseJSON. Numbers keep their
// spelling, because Kafka Connect treats a value such as a numeric password as a string.
func parseYAML(text []byte) (documents []any, err error) {
	var parser textfile.YAMLParser
	for part, skippedLines := range textfile.YAMLDocuments(string(text)) {
		parsed, err := parser.Parse(part, skippedLines)
		if errors.Is(err, textfile.ErrLimit) {
			return nil, err
		}
		if err != nil {
			return nil, fmt.Errorf("not YAML: %w", err)
		}
		for _, d := range parsed.Docs {
			if d.Body == nil {
				continue
			}
			value, err := anchors{}.decodeNode(d.Body)
			if err != nil {
				return nil, err
			}
			documents = append(documents, value)
		}
	}
	return documents, nil
}

// anchors maps the anchor names of a YAML document to their values.
type anchors map[string]any

func (a anchors) decodeNode(node ast.Node) (any, error) {
	switch n := node.(type) {
	case *ast.MappingNode:
		return a.decodeMapping(n.Values)
	case *ast.MappingValueNode:
		return a.decodeMapping([]*ast.MappingValueNode{n})
	case *ast.SequenceNode:
		list := make([]any, len(n.Values))
		for i, item := range n.Values {
			var err error
			if list[i], err = a.decodeNode(item); err != nil {
				return nil, err
			}
		}
		return list, nil
	case *ast.AnchorNode:
		value, err := a.decodeNode(n.Value)
		a[n.Name.GetToken().Value] = value
		return value, err
	case *ast.AliasNode:
		value, known := a[n.Value.GetToken().Value]
		if !known {
			return nil, fmt.Errorf("line %d: undefined alias; quote a value that starts with *, or define its anchor earlier", n.GetToken().Position.Line)
		}
		return value, nil
	case *ast.TagNode:
		return a.decodeNode(n.Value)
	}
	return decodeScalar(node), nil
}

func (a anchors) decodeMapping(pairs []*ast.MappingValueNode) (any, error) {
	object, merged := map[string]any{}, map[string]any{}
	for _, pair := range pairs {
		value, err := a.decodeNode(pair.Value)
		if err != nil {
			return nil, err
		}
		if pair.Key.IsMergeKey() {
			merge(merged, value)
			continue
		}
		object[pair.Key.GetToken().Value] = value
	}
	merge(object, merged)
	return object, nil
}

// merge applies a YAML merge key (<<). If several mappings define a key, the first wins.
func merge(into map[string]any, value any) {
	if list, ok := value.([]any); ok {
		for _, one := range list {
			merge(into, one)
		}
	}
	from, _ := value.(map[string]any)
	for name, value := range from {
		if _, had := into[name]; !had {
			into[name] = value
		}
	}
}

func decodeScalar(node ast.Node) any {
	switch n := node.(type) {
	case *ast.NullNode, *ast.CommentGroupNode:
		return nil
	case *ast.BoolNode:
		return n.Value
	case *ast.LiteralNode:
		return n.Value.Value
	case *ast.StringNode:
		return n.Value
	}
	return json.Number(strings.TrimSpace(node.GetToken().Value))
}
