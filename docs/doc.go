// Package docs embeds the pages of the manual that a node serves. It is not a supported API, and is
// outside internal only because go:embed cannot read a parent directory.
package docs

import (
	"embed"
	"io/fs"
)

// A page in internals is embedded only if the runbook or the message catalogue links to it.
//
//go:embed README.md guides/*.md reference/*.md internals/exactly-once.md
var pages embed.FS

// Pages returns the Markdown sources.
func Pages() fs.FS { return pages }

// Runbook returns the Markdown source of the runbook.
func Runbook() string {
	source, _ := pages.ReadFile("guides/runbook.md") // reading an embedded file cannot fail
	return string(source)
}
