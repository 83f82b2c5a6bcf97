package event

// Finding is a problem with a connector's server, target, registry or privileges. A fatal one
// prevents the connector from working.
type Finding struct {
	Fatal bool
	Text  string
	Fix   string // the statement, command or setting that fixes it
}

// String returns the text followed by the fix, if any.
func (f Finding) String() string {
	if f.Fix == "" {
		return f.Text
	}
	return f.Text + "; fix: " + f.Fix
}
