package event

import "cdcd/internal/problem"

// Finding is a problem that a check found with a connector's database server, output
// destination, schema registry or privileges. A fatal one prevents the connector from working.
type Finding struct {
	Fatal bool
	Text  string
	Fix   string // SQL, command or setting that fixes the problem
	// Code selects the remedy, if the finding can appear in a status.
	Code problem.Code `json:"-"`
}

// String returns the text followed by the fix, if any.
func (f Finding) String() string {
	if f.Fix == "" {
		return f.Text
	}
	return f.Text + "; fix: " + f.Fix
}
