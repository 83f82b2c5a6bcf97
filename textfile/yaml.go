package textfile

import (
	"errors"
	"fmt"
	"strings"

	"github.com/goccy/go-yaml"
)

// PlainYAML returns a YAML error without its source excerpt, which may contain a password. It
// reports non-breaking spaces and tab indentation explicitly, because they look like spaces.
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
		}
	}
	return errors.New(yaml.FormatError(err, false, false))
}
