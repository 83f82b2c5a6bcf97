package frozen

import (
	"strings"

	"cdcd/internal/problem"
)

// The stored reasons why a marked output cannot be verified that affect its command, in order of precedence.
const (
	UnknownDefinition = "the table's definition is unknown"
	Outbox            = "the table is an outbox"
	NoStream          = "snapshot.mode does not stream changes"
	Overridden        = "the table has a select override"
	Keyless           = "the table has no key"
	Unordered         = "the table has no key by which its rows can be read in order"
)

// The stored causes of marks that affect a repair.
const (
	// HidingEdit is for an edit that hides or reveals a column. Later causes do not replace it.
	HidingEdit = "an edit changed which values are hidden"
	// Withheld begins the cause for a table that the connector does not publish. The rest names the fix.
	Withheld = "the table's rows are withheld: "
	// LostNote is for an evicted note. It does not replace an earlier cause.
	LostNote = "cdcd has lost a fact that it had stored about the topic"
)

// ExcludedSources is the stored reason why no repair writes if the server has transactions that the stream omits.
const ExcludedSources = "a repair would publish the changes that gtid.source.includes or gtid.source.excludes omits; " +
	"if those sources no longer write, set gtid.source.filter.dml.events=false"

// SharedKeys and a topic are the stored reason why no repair writes to a topic whose keys do not identify their table.
const SharedKeys = "other tables also write to topic "

// IsSharedKeys reports whether a reason starts with [SharedKeys].
func IsSharedKeys(reason string) bool { return strings.HasPrefix(reason, SharedKeys) }

// Forgotten begins the stored reason why a rewind has made a table's definition unknown.
const Forgotten = "the schema history lacks the definition of "

// QuotesForgotten reports whether err is about a table whose reason starts with [Forgotten].
func QuotesForgotten(err error) bool { return strings.Contains(err.Error(), Forgotten) }

// Nodes of earlier releases look for these parts in the error of a connector on another node.
const (
	NoKey    = "the value is sealed, and there is no cluster.secret to open it with"
	WrongKey = "the sealed value does not open: cluster.secret differs from the one it was sealed with, or the value was sealed for another connector or property, or has been changed"
)

// QuotesUnopened reports whether a message contains [NoKey] or [WrongKey].
func QuotesUnopened(message string) bool {
	return strings.Contains(message, NoKey) || strings.Contains(message, WrongKey)
}

// Recognize returns r, or the report for a message of release 0.4 or earlier if r has no code. It knows
// only the messages on which a decision depends.
func Recognize(r problem.Report, message string) problem.Report {
	if r.Code != "" {
		return r
	}
	r.Procedure = r.Procedure || strings.Contains(message, "follow docs/guides/")
	r.Resumes = r.Resumes || strings.Contains(message, "cdcd connectors resume ")
	_, tables, isUncaptured := strings.Cut(message, "the signal names tables that are not captured: ")
	switch {
	case isUncaptured:
		r.Code, r.Subject = "request.signal-refused", tables
	case strings.HasSuffix(message, "the connector is not streaming"):
		r.Code = "request.not-streaming"
	case strings.Contains(message, "the cluster must be finalized first"):
		r.Code = "cluster.not-finalized"
	case strings.HasPrefix(message, "cannot start the requested incremental snapshot"):
		r.Code = "snapshot.cannot-start"
	}
	return r
}

// FindLink returns the link for a connector's error from release 0.3 or earlier, or "".
func FindLink(message string) problem.Link {
	switch {
	case strings.HasPrefix(message, "source: "):
		return problem.BinlogLink
	case strings.HasPrefix(message, "sink: "):
		return problem.TargetLink
	}
	return ""
}
