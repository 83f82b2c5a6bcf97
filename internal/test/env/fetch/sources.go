package fetch

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// debianMirror returns the URL of the Debian archive from an enabled entry in sources.list or
// debian.sources. It ignores third-party source files.
func debianMirror(etc fs.FS) (string, error) {
	if text, err := fs.ReadFile(etc, "sources.list.d/debian.sources"); err == nil {
		if uri := mirrorInStanzas(string(text)); uri != "" {
			return uri, nil
		}
	}
	if text, err := fs.ReadFile(etc, "sources.list"); err == nil {
		if uri := mirrorInLines(string(text)); uri != "" {
			return uri, nil
		}
	}
	return "", fmt.Errorf("%w: neither sources.list nor debian.sources in /etc/apt names a mirror of Debian", ErrUnavailable)
}

// mirrorInStanzas returns the URL of the Debian mirror in an apt sources file of the deb822
// format, or "".
func mirrorInStanzas(text string) string {
	for stanza := range strings.SplitSeq(text, "\n\n") {
		f := parseStanza(stanza)
		enabled := !slices.Contains(f["enabled"], "no") && slices.Contains(f["types"], "deb")
		if enabled && len(f["uris"]) > 0 && isArchive(f["suites"], f["components"]) {
			return f["uris"][0]
		}
	}
	return ""
}

// parseStanza returns the values of each field, keyed by the lower-case field name.
func parseStanza(stanza string) map[string][]string {
	f := map[string][]string{}
	var name string
	for line := range strings.Lines(stanza) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		value := line
		if !strings.HasPrefix(line, " ") && !strings.HasPrefix(line, "\t") {
			name, value, _ = strings.Cut(line, ":")
			name = strings.ToLower(name)
		}
		f[name] = append(f[name], strings.Fields(value)...)
	}
	return f
}

// mirrorInLines returns the URL of the Debian mirror in a sources.list with lines of the form
// "deb [options] uri suite component ...", or "".
func mirrorInLines(text string) string {
	for line := range strings.Lines(text) {
		rest, ok := strings.CutPrefix(strings.TrimSpace(line), "deb ")
		if !ok {
			continue
		}
		if _, after, ok := strings.Cut(rest, "]"); ok {
			rest = after
		}
		if f := strings.Fields(rest); len(f) >= 3 && isArchive(f[1:2], f[2:]) {
			return f[0]
		}
	}
	return ""
}

// isArchive reports whether an apt source is the main Debian archive. It rejects the security
// archive, from which other Debian releases cannot be downloaded.
func isArchive(suites, components []string) bool {
	return slices.Contains(components, "main") && slices.ContainsFunc(suites, func(s string) bool {
		return !strings.ContainsAny(s, "-/")
	})
}
