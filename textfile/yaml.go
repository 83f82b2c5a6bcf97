package textfile

import (
	"errors"
	"fmt"
	"iter"
	"regexp"
	"strings"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/token"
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

// PlainYAML replaces an error of the YAML library, whose messages and excerpts may contain a
// password. It reports non-breaking spaces and tab indentation explicitly, because they look like
// spaces. A syntax error starts with its position, as "line N" or "[line:column]".
func PlainYAML(text []byte, err error) error {
	if err == nil {
		return nil
	}
	located, ok := errors.AsType[yaml.Error](err)
	if !ok || located.GetToken() == nil {
		return errors.New(invalidYAML)
	}
	at := located.GetToken().Position
	if syntax, ok := errors.AsType[*yaml.SyntaxError](err); ok {
		lines := strings.Split(string(text), "\n")
		switch line := lines[min(max(at.Line, 1), len(lines))-1]; {
		case strings.Contains(line, "\u00a0"):
			return fmt.Errorf("line %d has a non-breaking space (U+00A0): replace it with a regular space", at.Line)
		case strings.HasPrefix(strings.TrimLeft(line, " "), "\t"):
			return fmt.Errorf("line %d is indented with a tab: YAML requires spaces", at.Line)
		case strings.HasPrefix(line, "```"):
			return fmt.Errorf("line %d is a Markdown code fence: remove it", at.Line)
		case strings.Contains(syntax.Message, "unknown escape character"):
			return fmt.Errorf("line %d has an unknown escape character: put a value with backslashes in single quotes", at.Line)
		case strings.Contains(syntax.Message, "map key-value is pre-defined"):
			return fmt.Errorf("line %d is invalid YAML: check its indentation and that of the next line, and enclose a partly quoted value in double quotes", at.Line)
		}
	}
	return fmt.Errorf("[%d:%d] %s", at.Line, at.Column, describeYAMLError(located))
}

const invalidYAML = "invalid YAML; check the indentation, brackets and quotes, and quote a value that contains punctuation"

var (
	duplicateYAMLKey = regexp.MustCompile(`already defined at \[\d+:\d+\]$`)
	plainYAMLKey     = regexp.MustCompile(`^[a-z][A-Za-z._-]{0,63}$`)
)

func describeYAMLError(err yaml.Error) string {
	_, isUnknown := errors.AsType[*yaml.UnknownFieldError](err)
	mismatch, isMismatch := errors.AsType[*yaml.UnexpectedNodeTypeError](err)
	switch duplicate := duplicateYAMLKey.FindString(err.GetMessage()); {
	case isMismatch:
		return fmt.Sprintf("%s was used where %s is expected", mismatch.Actual.YAMLName(), mismatch.Expected.YAMLName())
	case isUnknown && isYAMLKey(err.GetToken()):
		return fmt.Sprintf("unknown field %q", err.GetToken().Value)
	case isUnknown:
		return "unknown field; write name: value, and quote a value that contains punctuation"
	case duplicate != "": // the key may contain the salt of a mask
		return "the key is " + duplicate + "; remove the duplicate"
	}
	return invalidYAML
}

// isYAMLKey distinguishes a misspelt key from the rest of a value, such as b in {password: a,b}.
func isYAMLKey(t *token.Token) bool {
	return t.NextType() == token.MappingValueType && plainYAMLKey.MatchString(t.Value)
}
