package web

import (
	"regexp"
	"testing"
	"time"

	"cdcd/internal/test/env/fuzztest"
)

func FuzzLocalURL(f *testing.F) {
	local := regexp.MustCompile(`^/ui(/[a-z]+)?(\?[\w%&=+.~-]+)?$`)
	fuzztest.Run(f, func(t *testing.T, next string) {
		t.Helper()
		if got := localURL(next); !local.MatchString(got) {
			t.Errorf("localURL(%q) = %q", next, got)
		}
	}, "/ui/connector?name=a%2Fb", "https://other.example/ui", "//other.example/ui", `/ui/../\other.example`, "/ui?q=\r\nX: y")
}

func FuzzSignedCookie(f *testing.F) {
	c, now := newSignedCookie("session", []byte("key")), time.Unix(1e9, 0)
	issued := c.encode("scope", []byte("payload"), now.Add(time.Hour))
	otherPurpose := newSignedCookie("result", c.key).encode("scope", nil, now.Add(time.Hour))
	fuzztest.Run(f, func(t *testing.T, value string) {
		t.Helper()
		if _, valid := c.decode("scope", value, now); valid != (value == issued) {
			t.Errorf("%q: valid = %t", value, valid)
		}
	}, issued, otherPurpose, c.encode("other", nil, now.Add(time.Hour)))
}
