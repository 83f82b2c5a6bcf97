package runbook

import "strings"

// priority selects a fragment if a chain of wrapped errors matches several.
type priority int

const (
	// generic fragments also occur in unrelated messages, so they never select a remedy.
	generic priority = iota - 3
	// prefix fragments name only the component that failed, at the start of a message.
	prefix
	// fallback fragments apply only if no more precise cause is known.
	fallback
	_ // the default
	// overriding fragments make the remedy of their cause wrong. For example, a purged binlog
	// needs no offset reset if another server or the archive may contain it.
	overriding
)

// fragmentPriorities returns the fragments that do not have the default priority.
func fragmentPriorities() map[string]priority {
	priorities := map[string]priority{}
	set := func(p priority, fragments ...string) {
		for _, f := range fragments {
			priorities[f] = p
		}
	}
	set(generic,
		"binlog …:…", "corrupt", "timed out after", "no space left", "invalid command", "exceeds the limit", "exceeds the size limit",
		"has an exponent", "time zone name", "the string does not match", "exceeded the time limit",
		"exceeded the memory limit", "rows may take", "missing GTIDs", "connector property", "the topic does not exist",
		"binlog_row_image is", "binlog_row_metadata is", "gtid_mode is", "HTTP request failed", "did not respond in time",
		"refused a connection", "not in UTF-8", "cannot accept connections")
	set(fallback,
		"kafka request failed", "binlog position cannot be read from", "cannot reconnect to the binlog", "binlog connection lost",
		"the binlog is not being archived", "cannot reload the configuration", "the server cannot send its binlog",
		"for transactional id …:", "no longer has this part of its binlog", "connect to … as …:", "open binlog of",
		"connector file … was rejected", "lost in the middle of a transaction")
	set(overriding,
		"no server in database.hostname is a candidate", "leaving the server", "and the archive cannot be read",
		"cannot read the purged binlog from the archive", "too many consecutive dead letters", "internal error: panic",
		"waiting for the store of large values", "cannot check replication", "replication is not running on",
		"neither the archive nor the server has a part of the binlog that the connector needs",
		"needs approval, because", "verifications are failing", "is repairing them")
	return priorities
}

// appliesTo reports whether a chapter's advice can apply to a message. The archiver and the file
// loader wrap the same errors as a connector, but an offset reset does not help them.
func appliesTo(chapter, message string) bool {
	switch {
	case strings.HasPrefix(message, "archive: "):
		return chapter == "binlog-archive"
	case strings.HasPrefix(message, "connector file "):
		return chapter == "cluster-problems"
	}
	return chapter != "messages" && chapter != commandErrors
}
