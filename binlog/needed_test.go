package binlog

import (
	"context"
	"database/sql"
	"errors"
	"testing"

	"cdcd/event"
)

func TestOldestNeeded_FilePurgedAfterListing(t *testing.T) {
	gone := errors.New("could not find target log")
	query := func(_ context.Context, statement string) ([][]sql.NullString, error) {
		if statement == "SHOW BINARY LOGS" {
			return [][]sql.NullString{{{String: "binlog.000001"}, {String: "200"}}}, nil
		}
		return nil, gone
	}
	p := event.Position{Flavor: event.MySQL, GTIDs: event.GTIDText(uuidA + ":1")}
	if _, err := OldestNeeded(t.Context(), query, uuidA, p); !errors.Is(err, gone) {
		t.Errorf("got %v", err)
	}
}
