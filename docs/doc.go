// Package docs embeds the pages of the manual that a node serves. It is not a supported API, and is
// outside internal only because go:embed cannot read a parent directory.
package docs

import _ "embed" // for go:embed

//go:embed guides/runbook.md
var runbook string

// Runbook returns the Markdown source of the runbook.
func Runbook() string { return runbook }
