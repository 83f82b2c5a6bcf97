package edit

import (
	"os"
	"strings"
	"testing"

	"cdcd/connector"
)

func TestResetToNow_WarnsThatDeletesAreLost(t *testing.T) {
	const section = "Delete stale rows"
	if text := resetWarning(connector.ToNow, false); !strings.Contains(text, "no deletes") || !strings.Contains(text, section) {
		t.Errorf("the message does not explain that deleted rows stay: %s", text)
	}
	page, err := os.ReadFile("../../../docs/guides/libraries.md")
	if err != nil || !strings.Contains(string(page), "# "+section+"\n") {
		t.Errorf("docs/guides/libraries.md has no section %q: %v", section, err)
	}
}
