package snapshot

import (
	"context"
	"database/sql"
)

// Session is a server connection that is configured with [Settings] and has a consistent
// snapshot transaction open. It is used by one goroutine at a time.
type Session interface {
	// Query runs statements, separated by semicolons, and returns their rows as text.
	Query(ctx context.Context, statements string) ([][]sql.NullString, error)
	// Stream runs one query and passes each text protocol row packet to the callback. The
	// packet is valid only during the call.
	Stream(ctx context.Context, query string, row func(packet []byte) error) error
}

// Settings returns the statements that initialize a Session.
func Settings() []string {
	return []string{
		"SET NAMES utf8mb4",
		"SET time_zone = '+00:00'" +
			// Disable prefer_ordering_index: with LIMIT and a large key range, it makes MySQL
			// scan the index from its start instead of seeking to the range. The /*!80021 */
			// syntax hides the setting from servers that lack it.
			" /*!80021 , optimizer_switch = 'prefer_ordering_index=off' */",
		// Allow invalid dates, so that a key such as 2024-02-31 can be used as a range bound.
		"SET sql_mode = 'ALLOW_INVALID_DATES'",
		// Ordering by a key with a prefix index needs a filesort, which compares only
		// max_sort_length bytes. 8192 exceeds the longest index prefix, so distinct keys always
		// sort correctly.
		"SET max_sort_length = 8192",
	}
}
