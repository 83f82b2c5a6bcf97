package source

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/problem"
)

// ErrNoPlace reports that the server cannot stream from the requested position.
var ErrNoPlace = problem.Kind{Code: "request.invalid-position", Generic: true, Link: problem.BinlogLink}.
	New("cannot read the binlog from this position")

// Locate parses an operator-supplied position, a GTID set or file:offset, and verifies that the
// server can stream from it. It does not check the table definitions at that position.
func Locate(ctx context.Context, cfg Config, text string) (event.Position, error) {
	pos, err := binlog.ParsePosition(cfg.Flavor, text)
	if err != nil {
		return pos, err
	}
	if cfg, err = cfg.Choose(ctx, ""); err != nil {
		return pos, err
	}
	srv, err := Dial(ctx, cfg)
	if err != nil {
		return pos, fmt.Errorf("cannot verify position %s on the server: %w", pos, err)
	}
	defer func() { _ = srv.Close() }()
	info, err := srv.Inspect(ctx)
	if err != nil {
		return pos, err
	}
	if err := Check(info, cfg); err != nil {
		return pos, err
	}
	pos, err = locate(ctx, srv, cfg, info, pos)
	if errors.Is(err, ErrNoPlace) {
		err = fmt.Errorf("%w. %s", err, DescribeRetained(ctx, srv))
	}
	return pos, err
}

func locate(ctx context.Context, s *Server, cfg Config, info ServerInfo, pos event.Position) (event.Position, error) {
	pos.Server = info.ServerID
	if pos.GTIDs != nil {
		return pos, locateSet(ctx, s, info, pos)
	}
	pos, err := locateFile(ctx, s, info, pos)
	if err != nil || info.GTIDMode != "ON" {
		return pos, err
	}
	return deriveGTIDs(ctx, s, s.BinlogConfig(cfg, info), pos)
}

// BinlogConfig returns the settings for a dump from the server that s is connected to. With a
// server list, cfg must be the result of [Config.Choose] that s was dialed with.
func (s *Server) BinlogConfig(cfg Config, info ServerInfo) binlog.Config {
	return binlog.Config{
		Flavor: info.Flavor, Host: cfg.Host, Port: cfg.Port, User: cfg.User, Password: cfg.Password.Reveal(), Account: cfg.AccountFunc(), Token: cfg.TokenFunc(), TLS: s.TLS(),
		ConnectTimeout: cfg.ConnectTimeout, Session: SessionSettings(), Server: info.ServerID, Instance: info.Instance, RefuseCleartext: !cfg.KeyInClear,
	}
}

// deriveGTIDs adds the GTID set to a MySQL file and offset, by reading the file up to the offset.
// Debezium's offsets point just after a GTID event; such a position moves back to that event.
func deriveGTIDs(ctx context.Context, s *Server, cfg binlog.Config, pos event.Position) (event.Position, error) {
	cfg.Start, pos.GTIDs = pos, event.GTIDText("")
	var last binlog.Group
	found, err := binlog.Survey(ctx, cfg, s.Query, pos, func(g *binlog.Group) error {
		last = *g
		return nil
	})
	switch {
	case err != nil:
		return pos, fmt.Errorf("derive the GTID set at %s:%d: %w", pos.File, pos.Offset, err)
	case last.Body == pos.Offset:
		found = last.Before
	case found.File == pos.File && found.Offset != pos.Offset:
		return pos, insideTransactionError(pos)
	}
	found.Prepared = nil // one file does not show all branches
	return found, nil
}

func insideTransactionError(pos event.Position) error {
	return fmt.Errorf("%w: %s:%d is inside a transaction; use the offset of its first event, or the offset after its last", ErrNoPlace, pos.File, pos.Offset)
}

// Types of events, and statements in Query events, that cannot begin a transaction.
var (
	innerEvent     = regexp.MustCompile(`(?i)^(Table_map|Xid|XA_prepare|Rows_query|Partial_row)|_rows`)
	innerStatement = regexp.MustCompile(`^(COMMIT|ROLLBACK|SAVEPOINT|XA END)\b`)
)

// isInsideTransaction reports whether a row of SHOW BINLOG EVENTS continues a transaction.
func isInsideTransaction(flavor event.Flavor, row []sql.NullString) bool {
	if len(row) < 6 {
		return false
	}
	kind := row[2].String
	isInnerQuery := strings.HasPrefix(kind, "Query") && (flavor == event.MariaDB || innerStatement.MatchString(row[5].String))
	return isInnerQuery || innerEvent.MatchString(kind)
}

// locateSet verifies that streaming can start after a GTID set. It fails if the server has not
// yet executed a transaction in the set, or has purged one that is not in the set.
func locateSet(ctx context.Context, s Querier, info ServerInfo, pos event.Position) error {
	if info.Flavor == event.MySQL && info.GTIDMode != "ON" {
		return fmt.Errorf("%w: the server's gtid_mode is %s; specify file:offset", ErrNoPlace, info.GTIDMode)
	}
	v, err := decide(ctx, s, info, position.Need{From: pos}, position.Retained)
	switch {
	case !v.Missing.Empty():
		return fmt.Errorf("%w: the server does not have %s yet; the end of its binlog is %s", ErrNoPlace, v.Missing, info.Position)
	case !v.Lost.Empty():
		return fmt.Errorf("%w: the server has purged %s; use a server that has them, or add these GTIDs to the set to skip their changes", ErrNoPlace, v.Lost)
	}
	return err
}

// locateFile fails if the binlog file does not exist or the offset is not between transactions.
// On MariaDB it adds the GTID set to the position.
func locateFile(ctx context.Context, s Querier, info ServerInfo, pos event.Position) (event.Position, error) {
	logs, err := s.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return pos, err
	}
	size := uint64(0)
	for _, row := range logs {
		if len(row) > 1 && row[0].String == pos.File {
			size = uint64(parseNumber(row[1].String))
		}
	}
	const firstEvent = 4
	switch {
	case size == 0:
		return pos, fmt.Errorf("%w: there is no binlog file %s", ErrNoPlace, pos.File)
	case pos.Offset < firstEvent || pos.Offset > size:
		return pos, fmt.Errorf("%w: offset %d is outside of %s; the file has %d bytes, and its first event begins at %d", ErrNoPlace, pos.Offset, pos.File, size, firstEvent)
	}
	events, err := s.Query(ctx, fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT 1", pos.File, pos.Offset))
	if err != nil {
		return pos, fmt.Errorf("%w: no event begins at %s (%w)", ErrNoPlace, pos, err)
	}
	if len(events) > 0 && isInsideTransaction(info.Flavor, events[0]) {
		return pos, insideTransactionError(pos)
	}
	if info.Flavor == event.MariaDB {
		pos.GTIDs, err = QueryGTIDs(ctx, s, binlog.PlaceQuery(pos))
	}
	return pos, err
}

// DescribeRetained returns a sentence that describes the binlog files that the server retains.
func DescribeRetained(ctx context.Context, s Querier) string {
	logs, err := s.Query(ctx, "SHOW BINARY LOGS")
	if err != nil || len(logs) == 0 || len(logs[0]) == 0 {
		return "The server's binlog files could not be listed"
	}
	text := "The server still has " + logs[0][0].String
	if len(logs) > 1 {
		text += " to " + logs[len(logs)-1][0].String
	}
	i := ServerInfo{}
	if err := InspectVariables(ctx, s, &i); err != nil || i.Flavor != event.MySQL || i.GTIDMode != "ON" {
		return text
	}
	if purged, err := QueryGTIDs(ctx, s, "SELECT @@GLOBAL.gtid_purged"); err == nil && purged != "" {
		text += fmt.Sprintf(", and has purged the transactions %q", purged)
	}
	return text
}
