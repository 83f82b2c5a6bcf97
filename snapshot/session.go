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
	// Stream runs one query and calls row with each text protocol row packet. The packet is
	// valid only during the call.
	Stream(ctx context.Context, query string, row func(packet []byte) error) error
}

// Settings returns the statements that initialize a Session.
func Settings() []string {
	return []string{
		"SET NAMES utf8mb4",
		"SET time_zone = '+00:00'" +
			// With LIMIT and a large range, MySQL prefers scanning the index from its start to
			// a range lookup. Only MySQL 8.0.21 and later execute this comment.
			" /*!80021 , optimizer_switch = 'prefer_ordering_index=off' */",
		// Otherwise a key that contains an invalid date could not be compared.
		"SET sql_mode = 'ALLOW_INVALID_DATES'",
		// A key with a prefix index needs a sort, which compares only this many bytes. The
		// value exceeds the longest possible unique prefix.
		"SET max_sort_length = 8192",
	}
}
