package docs

import (
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"cdcd/internal/health/markdown"
)

var (
	commandSpan = regexp.MustCompile(`(^|&& |^[A-Z_]+=\S+ )((bin/)?cdcd|make|docker|go) \S`)
	routeSpan   = regexp.MustCompile(`^(GET|POST|PUT|PATCH|DELETE) (/\S*)$`)
	testSpan    = regexp.MustCompile(`^(Test|Benchmark|Fuzz)[A-Z]\w*$`)
	fileSpan    = regexp.MustCompile(`^\w[\w./*-]*\.(go|md|py|mod)$`)
	pathSpan    = regexp.MustCompile(`^([\w.]*\w)/[\w./*-]*$`)
	settingSpan = regexp.MustCompile(`^([a-z]+(?:\.[a-z]+)+)=([\w.-]+)$`)
	placeholder = regexp.MustCompile(`<(\w+)>`)
)

// span checks inline code that is a command, a route, a setting, a test or a file.
func (c checker) span(text string) error {
	if m := routeSpan.FindStringSubmatch(text); m != nil {
		return c.route(m[1], m[2])
	}
	if m := settingSpan.FindStringSubmatch(text); m != nil {
		return c.setting(m[1], m[2])
	}
	if m := pathSpan.FindStringSubmatch(text); fileSpan.MatchString(text) || (len(m) > 1 && c.isTopDirectory(m[1])) {
		return c.file(text)
	}
	switch {
	case commandSpan.MatchString(text):
		return c.inlineCommand(text)
	case testSpan.MatchString(text) && !c.inSources("func "+text+"("):
		return fmt.Errorf("there is no test %s: use its current name", text)
	}
	return nil
}

// link checks a link within the repository. Other links are parsed and never followed.
// The anchors are those of the page that contains the link.
func (c checker) link(from string, anchors markdown.Anchors, destination string) error {
	u, err := url.Parse(destination)
	if err != nil || u.IsAbs() {
		return err
	}
	target := from
	if u.Path != "" {
		target = path.Join(path.Dir(from), u.Path)
		if _, err := os.Stat(filepath.Join(root, target)); err != nil {
			return fmt.Errorf("the link %s leads to no file", destination)
		}
		if u.Fragment != "" {
			anchors = Parse([]byte(c.read(target))).Anchors
		}
	}
	if u.Fragment != "" && !anchors[u.Fragment] {
		return fmt.Errorf("%s has no heading #%s: update the link", target, u.Fragment)
	}
	return nil
}

// file checks that a path of the repository ends with a name, which may contain *.
func (c checker) file(name string) error {
	name = path.Clean(strings.TrimSuffix(name, "..."))
	pattern := regexp.MustCompile(`(^|/)` + strings.ReplaceAll(regexp.QuoteMeta(name), `\*`, `[^/]*`) + `(/|$)`)
	if name != "." && !slices.ContainsFunc(c.files(), pattern.MatchString) {
		return fmt.Errorf("the repository has no %s: use its current name, or <name> for a part that the reader chooses", name)
	}
	return nil
}

func (c checker) isTopDirectory(name string) bool {
	return slices.ContainsFunc(c.files(), func(f string) bool { return strings.HasPrefix(f, name+"/") })
}

func (c checker) inSources(text string) bool {
	return slices.ContainsFunc(c.files(), func(f string) bool {
		return path.Ext(f) == ".go" && path.Dir(f) != "internal/test/lint/docs" && strings.Contains(c.read(f), text)
	})
}

// files lists the files that git does not ignore.
func (c checker) files() []string {
	files, err := listFiles()
	c.must(err)
	return files
}

var listFiles = sync.OnceValues(func() ([]string, error) {
	out, err := exec.Command("git", "-C", root, "ls-files", "-z", "--cached", "--others", "--exclude-standard").Output()
	return slices.DeleteFunc(strings.Split(string(out), "\x00"), func(name string) bool {
		_, deleted := os.Stat(filepath.Join(root, name))
		return deleted != nil
	}), err
})
