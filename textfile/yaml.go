package textfile

import (
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/goccy/go-yaml"
)

// YAMLDocuments yields each YAML document and the number of lines before it. It is needed
// because the YAML library drops all documents that follow an empty one.
func YAMLDocuments(text string) iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		var part strings.Builder
		first, line, empty := 0, 0, true
		end := func() bool {
			more := empty || yield(part.String(), first)
			part.Reset()
			first, empty = line, true
			return more
		}
		for l := range strings.Lines(strings.ReplaceAll(text, "\r\n", "\n")) {
			mark, more := strings.TrimRight(l, " \t\n"), true
			switch {
			case mark == "...":
				more, l = end(), "\n"
			case mark == "---" || strings.HasPrefix(l, "--- "):
				more, l = end(), "   "+l[3:]
			case empty && strings.HasPrefix(l, "%"): // skip a directive such as %YAML
				l = "\n"
			}
			if !more {
				return
			}
			content := strings.TrimSpace(l)
			empty = empty && (content == "" || content[0] == '#')
			part.WriteString(l)
			line++
		}
		end()
	}
}

// PlainYAML returns a YAML error without its source excerpt, which may contain a password. It
// reports non-breaking spaces and tab indentation explicitly, because they look like spaces.
// A syntax error starts with its position, as "line N" or "[line:column]".
func PlainYAML(text []byte, err error) error {
	if err == nil {
		return nil
	}
	var syntax *yaml.SyntaxError
	if errors.As(err, &syntax) && syntax.Token != nil {
		lines := strings.Split(string(text), "\n")
		at := syntax.Token.Position.Line
		switch line := lines[min(max(at, 1), len(lines))-1]; {
		case strings.Contains(line, "\u00a0"):
			return fmt.Errorf("line %d has a non-breaking space (U+00A0): replace it with a regular space", at)
		case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
			return fmt.Errorf("line %d is indented with a tab: YAML requires spaces", at)
		case strings.Contains(syntax.Message, "unknown escape character"):
			return fmt.Errorf("line %d has an unknown escape character: put a value with backslashes in single quotes", at)
		case strings.Contains(syntax.Message, "map key-value is pre-defined"):
			return fmt.Errorf("line %d is invalid YAML: check its indentation and that of the next line, and enclose a partly quoted value in double quotes", at)
		}
	}
	return errors.New(yaml.FormatError(err, false, false))
}
