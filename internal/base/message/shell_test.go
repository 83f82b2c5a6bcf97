package message

import (
	"os/exec"
	"strings"
	"testing"
	"unicode"
)

func TestShellQuote_UnprintableCharacters(t *testing.T) {
	for _, word := range []string{"a\x1b[31mb", "line\n", "\tit's\u200b1", "\xff$(echo x)", "é\ufffd"} {
		quoted := ShellQuote(word)
		if strings.ContainsFunc(quoted, func(r rune) bool { return !unicode.IsPrint(r) }) {
			t.Errorf("%q: %q is not printable", word, quoted)
		}
		out, err := exec.CommandContext(t.Context(), "bash", "-c", "printf '[%s]' "+quoted).Output()
		if err != nil || string(out) != "["+word+"]" {
			t.Errorf("%q: the shell read %q, %v", word, out, err)
		}
	}
}

func TestShellWord(t *testing.T) {
	for word, want := range map[string]string{"shop.orders": "shop.orders", "": "''", "a.price$usd": "'a.price$usd'"} {
		if got := ShellWord(word); got != want {
			t.Errorf("%q: got %s, want %s", word, got, want)
		}
	}
}
