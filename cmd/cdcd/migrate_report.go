package main

import (
	"io"
	"slices"

	"cdcd/internal/migrate"
)

// migrationReport collects the output of cdcd migrate.
type migrationReport struct {
	text       io.Writer
	connectors []migrationResult
}

// migrationResult is the JSON output for one connector.
type migrationResult struct {
	Connector string             `json:"connector"`
	Findings  []migrationFinding `json:"findings"`
}

type migrationFinding struct {
	Kind migrate.Kind `json:"kind"`
	Text string       `json:"text"`
}

// add records and prints each distinct line once, below the name of its connector.
func (r *migrationReport) add(name string, kind migrate.Kind, text string) {
	if n := len(r.connectors); n == 0 || r.connectors[n-1].Connector != name {
		r.connectors = append(r.connectors, migrationResult{Connector: name})
		printfTo(r.text)("%s\n", name)
	}
	c := &r.connectors[len(r.connectors)-1]
	if !slices.ContainsFunc(c.Findings, func(f migrationFinding) bool { return f.Text == text }) {
		c.Findings = append(c.Findings, migrationFinding{kind, text})
		printfTo(r.text)("  %-10s  %s\n", kind, text)
	}
}
