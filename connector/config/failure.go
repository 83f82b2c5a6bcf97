package config

// FailureMode selects whether rows that cannot be decoded stop the connector or are skipped. It
// is the value of inconsistent.schema.handling.mode or event.processing.failure.handling.mode.
type FailureMode string

// The failure modes. Skipped rows are always logged and counted.
const (
	FailOnFailure FailureMode = "fail"
	WarnOnFailure FailureMode = "warn" // skip the rows and log a warning
	SkipOnFailure FailureMode = "skip" // skip the rows and log at info level
)

// Skips reports whether the mode skips rows instead of failing.
func (m FailureMode) Skips() bool { return m == WarnOnFailure || m == SkipOnFailure }

// failureMode parses a mode. "ignore" is Debezium's old name for "skip".
func failureMode(choice string) FailureMode {
	if choice == "ignore" {
		return SkipOnFailure
	}
	return FailureMode(choice)
}
