package message

import (
	"os/exec"
	"testing"
)

func TestList(t *testing.T) {
	for limit, want := range map[int]string{2: "a, b and 1 more", 3: "a, b, c", 4: "a, b, c"} {
		if got := List([]string{"a", "b", "c"}, limit); got != want {
			t.Errorf("limit %d: got %q, want %q", limit, got, want)
		}
	}
}

func TestShellQuote(t *testing.T) {
	for _, word := range []string{"", "a b", `it's "$HOME" \ *`} {
		out, err := exec.CommandContext(t.Context(), "sh", "-c", "printf '[%s]' "+ShellQuote(word)).Output()
		if err != nil || string(out) != "["+word+"]" {
			t.Errorf("%q: the shell read %s, %v", word, out, err)
		}
	}
}
