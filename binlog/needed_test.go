package binlog

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/position"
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

func TestInspect_FirstFileDeleted(t *testing.T) {
	query := func(_ context.Context, statement string) ([][]sql.NullString, error) {
		switch {
		case statement == "SHOW BINARY LOGS":
			return [][]sql.NullString{{{String: "b.1"}, {String: "0"}}, {{String: "b.2"}, {String: "200"}}}, nil
		case strings.HasPrefix(statement, "SHOW BINLOG EVENTS IN 'b.2'"):
			return [][]sql.NullString{{2: {String: "Previous_gtids"}, 4: {String: "190"}, 5: {String: uuidA + ":3-5"}}}, nil
		}
		return [][]sql.NullString{{{}, {String: uuidA + ":1-9"}, {String: uuidA + ":1-2"}, {String: "ON"}, {String: uuidA}}}, nil
	}
	s, err := Inspect(t.Context(), query, event.MySQL, position.Files)
	if err != nil || s.Oldest.File != "b.2" || s.Oldest.GTIDs.String() != uuidA+":1-5" {
		t.Errorf("got %v, %v", s.Oldest, err)
	}
}
