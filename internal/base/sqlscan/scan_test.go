package sqlscan

import (
	"regexp"
	"strings"
	"testing"

	"cdcd/internal/test/env/fuzztest"
)

// FuzzScan compares each function with a regular expression, at every offset of the input.
func FuzzScan(f *testing.F) {
	comment := regexp.MustCompile(`^(#.*|--$|--[\x00-\x09\x0b- ].*|--\n|/\*(?s:.*?)\*/)`)
	versioned := regexp.MustCompile(`^(?:(/\*M?!)(\d*))?`)
	word := regexp.MustCompile(`^([\w$]|[^\x00-\x7f])*`)
	const names = "|`(?:``|[^`])*(`?))"
	quoted := map[bool]*regexp.Regexp{
		false: regexp.MustCompile(`^(?:'(?:''|[^'])*('?)|\[(?:]]|[^]])*(]?)` + names),
		true:  regexp.MustCompile(`^(?s:'(?:''|\\.|[^'])*('?)|"(?:""|\\.|[^"])*("?)` + names),
	}
	fuzztest.Run(f, func(t *testing.T, input string) { //nolint:thelper // a test body
		for i := range len(input) + 1 {
			s := input[i:]
			want, closed := len(strings.TrimSuffix(comment.FindString(s), "\n")), true
			if want == 0 && strings.HasPrefix(s, "/*") {
				want, closed = len(s), false
			}
			if n, ok := Comment(s); n != want || ok != closed {
				t.Errorf("Comment(%q) = %d, %t", s, n, ok)
			}
			m := versioned.FindStringSubmatch(s)
			if opener, digits := Versioned(s); opener != m[1] || digits != m[2] {
				t.Errorf("Versioned(%q) = %q, %q", s, opener, digits)
			}
			if n := Word(s); s[:n] != word.FindString(s) {
				t.Errorf("Word(%q) = %d", s, n)
			}
			for escapes, pattern := range quoted {
				if m := pattern.FindStringSubmatch(s); m != nil {
					if n, ok := Quoted(s, escapes); n != len(m[0]) || ok != (m[1]+m[2]+m[3] != "") {
						t.Errorf("Quoted(%q, %t) = %d, %t", s, escapes, n, ok)
					}
				}
			}
		}
	}, "é_$1 --x --\ty\n--\n# z\n--", "/*/ */ /*!80023 a */ /*M!100616b*/ /*!", `'a''b\'' "c\\" [d]]e] '\`, "`a``b\\` c")
}
