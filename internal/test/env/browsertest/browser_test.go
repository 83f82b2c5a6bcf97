package browsertest

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
)

// Other tests require an empty list of findings, which a broken detector would also return.
func TestTab_DetectsFaults(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Security-Policy", "img-src 'none'")
		_, _ = io.WriteString(w, `<!DOCTYPE html>
			<style>p { width: 500px } @media (prefers-color-scheme: dark) { p { color: #eee } }</style>
			<p>Some text</p><img src="/logo.png">
			<script>fetch("/requested"); console.error("logged"); throw new Error("thrown")</script>`)
	}))
	t.Cleanup(server.Close)
	tab := Start(t).NewTab(t)
	tab.Emulate(390, "dark")
	tab.Open(server.URL)
	got := strings.Join(slices.Concat(tab.Audit(), tab.Problems(), tab.Requests()), "\n")
	for _, want := range []string{"image-alt:", "color-contrast:", "overflow:", "Content Security Policy", "logged", "thrown", "/requested"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in:\n%s", want, got)
		}
	}
}
