package docs

import (
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"cdcd/docs"
	"cdcd/internal/health/manual"
	"cdcd/internal/health/markdown"
	"cdcd/internal/health/runbook"
)

var (
	// pageCitation matches a path with an optional anchor, which may follow a quoted heading.
	pageCitation    = regexp.MustCompile(`(?:"([A-Z][^"\\]*)\\?" in )?([\w./*$%-]*\w\.md)\b(?:#([\w.-]*\w))?`)
	runbookCitation = regexp.MustCompile(`/ui/runbook#([\w-]+)`)
	markdownLink    = regexp.MustCompile(`\]\([^)]*\)`)
)

// externalPages maps a file to a page that it cites outside the repository.
var externalPages = map[string]string{
	"binlog/events_test.go":    "libs/mysql/serialization/readme.md",
	"deploy/package/cdcd.yaml": "docs/configuration.md", // a symbolic link that install.sh creates
}

// TestLinks checks the links of every Markdown file, and the pages that any other file cites, as
// in a message, a help text, a comment or an alert.
func TestLinks(t *testing.T) {
	t.Parallel()
	c := checker{t}
	for _, name := range c.files() {
		info, err := os.Lstat(filepath.Join(root, name))
		c.must(err)
		recorded := strings.Contains(name, "testdata/") && path.Ext(name) != ".md"
		if !info.Mode().IsRegular() || recorded || isReleased(name) {
			continue
		}
		if err := c.fileLinks(name, c.read(name)); err != nil {
			t.Error(err)
		}
	}
}

// TestCatalogue checks the catalogue's commands and links, at the path that it has in a package.
// The reported line numbers are those of its Markdown form.
func TestCatalogue(t *testing.T) {
	t.Parallel()
	if err := (checker{t}).page("docs/messages.yaml", runbook.Markdown()); err != nil {
		t.Error(err)
	}
	own := Parse([]byte(docs.Runbook())).Anchors
	for anchor := range Parse([]byte(runbook.Markdown())).Anchors {
		if own[anchor] {
			t.Errorf("the runbook and the catalogue are served as one page, but both have #%s", anchor)
		}
	}
}

func TestLinks_FindMistakes(t *testing.T) {
	t.Parallel()
	f := func(name, text, want string) {
		t.Helper()
		if err := (checker{t}).fileLinks(name, text); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
	f("a.go", `"see docs/guides/runbook.md#alerts. Or /ui/runbook#warnings, https://a.example/b.md"`, "<nil>")
	f("a.go", "\n"+`"see docs/guides/gone.md"`, "a.go:2: there is no page")
	f("a.go", `"see docs/runbook.md"`, "no page")
	f("a.go", `"see \"Gone\" in docs/guides/runbook.md"`, "no heading #gone")
	f("a_test.go", "/"+"/ See runbook.md#gone.", "no heading #gone")
	f("a.yaml", "url: http://localhost:8083/ui/runbook#gone", "no heading #gone")
	f("a.yaml", "url: http://localhost:8083/ui/docs/architecture.md", "does not serve")
	f("clients/a.md", "[a](docs/guides/runbook.md)", "no file")
	f("a.md", "```text\nsee docs/guides/gone.md\n```", "no page")
}

func isReleased(name string) bool { return strings.HasPrefix(name, "testdata/released/") }

func (c checker) fileLinks(name, text string) error {
	var errs []error
	report := func(line int, err error) {
		if err != nil {
			errs = append(errs, fmt.Errorf("%s:%d: %w", name, line, err))
		}
	}
	if path.Ext(name) == ".md" {
		page := Parse([]byte(text))
		for _, link := range page.Links {
			report(link.Line, c.link(name, page.Anchors, link.Text))
		}
		text = markdownLink.ReplaceAllString(text, "]")
	}
	for i, line := range strings.Split(text, "\n") {
		if strings.HasSuffix(name, "_test.go") { // the strings of a test may be wrong on purpose
			_, line, _ = strings.Cut(line, "// ")
		}
		for _, m := range runbookCitation.FindAllStringSubmatch(line, -1) {
			if !servedRunbook().Anchors[m[1]] {
				report(i+1, fmt.Errorf("/ui/runbook has no heading #%s", m[1]))
			}
		}
		if !strings.Contains(line, ".md") { // much faster than the pattern
			continue
		}
		for _, m := range pageCitation.FindAllStringSubmatch(line, -1) {
			heading, page, anchor := m[1], m[2], m[3]
			if heading != "" {
				anchor = markdown.Anchors{}.Add(heading)
			}
			if externalPages[name] != page {
				report(i+1, c.citation(page, anchor))
			}
		}
	}
	return errors.Join(errs...)
}

var servedRunbook = sync.OnceValue(func() Page { return Parse([]byte(docs.Runbook() + runbook.Markdown())) })

// citation checks a page that plain text names by its URL on a node, its installed path, or the
// end of its path in the repository. It ignores other URLs, patterns and paths with variables.
func (c checker) citation(page, anchor string) error {
	if _, served, ok := strings.Cut(page, "/ui/docs/"); ok {
		if manual.URL(served) == "" {
			return fmt.Errorf("a node does not serve %s", served)
		}
		page = served
	}
	if _, installed, ok := strings.Cut(page, "share/doc/cdcd/"); ok {
		page = installed
	}
	if strings.HasPrefix(page, "//") || strings.ContainsAny(page, "*$%") {
		return nil
	}
	suffix := path.Clean("/" + page)
	candidates := slices.DeleteFunc(slices.Clone(c.files()), func(name string) bool {
		return !strings.HasSuffix("/"+name, suffix) || (isReleased(name) && name != page)
	})
	if len(candidates) == 0 {
		return fmt.Errorf("there is no page %s", page)
	}
	if anchor != "" && !slices.ContainsFunc(candidates, func(name string) bool { return Parse([]byte(c.read(name))).Anchors[anchor] }) {
		return fmt.Errorf("%s has no heading #%s", page, anchor)
	}
	return nil
}
