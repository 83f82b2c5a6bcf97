package source

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
)

// ErrNoPlace reports that the server cannot stream from the requested position.
var ErrNoPlace = errors.New("cannot read the binlog from this position")

// Locate parses an operator-supplied position, a GTID set or file:offset, and verifies that the
// server can stream from it. It does not check the table definitions at that position.
func Locate(ctx context.Context, cfg Config, text string) (event.Position, error) {
	pos, err := binlog.ParsePosition(cfg.Flavor, text)
	if err != nil {
		return pos, err
	}
	srv, err := Dial(ctx, cfg)
	if err != nil {
		return pos, fmt.Errorf("verify position %s on the server: %w", pos, err)
	}
	defer func() { _ = srv.Close() }()
	info, err := srv.Inspect(ctx)
	if err != nil {
		return pos, err
	}
	if err := Check(info, cfg); err != nil {
		return pos, err
	}
	pos, err = locate(ctx, srv, info, pos)
	if errors.Is(err, ErrNoPlace) {
		err = fmt.Errorf("%w. %s", err, DescribeRetained(ctx, srv))
	}
	return pos, err
}

func locate(ctx context.Context, s Querier, info ServerInfo, pos event.Position) (event.Position, error) {
	pos.Server = info.ServerID
	if pos.GTIDs != nil {
		return pos, locateSet(ctx, s, info, pos.GTIDs.String())
	}
	if info.GTIDMode == "ON" {
		return pos, fmt.Errorf("%w: the server uses GTIDs, so specify a GTID set, which is valid on every replica. "+
			"To build the set, run SHOW BINLOG EVENTS IN '%s' and combine Previous_gtids with each GTID before %s", ErrNoPlace, pos.File, pos)
	}
	return locateFile(ctx, s, info, pos)
}

// locateSet verifies that streaming can start after a GTID set. It fails if the server has not
// yet executed a transaction in the set, or has purged one that is not in the set.
func locateSet(ctx context.Context, s Querier, info ServerInfo, set string) error {
	switch {
	case info.Flavor == event.MySQL && info.GTIDMode != "ON":
		return fmt.Errorf("%w: the server's gtid_mode is %s; specify file:offset", ErrNoPlace, info.GTIDMode)
	case info.Flavor == event.MariaDB && info.Position.GTIDs != nil:
		missing, err := binlog.MissingMariaDB(set, info.Position.GTIDs.String())
		if missing != "" {
			return fmt.Errorf("%w: the server does not have %s yet; the end of its binlog is %s", ErrNoPlace, missing, info.Position)
		}
		return err
	}
	missing, err := QueryGTIDs(ctx, s, fmt.Sprintf("SELECT GTID_SUBTRACT('%s', @@GLOBAL.gtid_executed)", set))
	if err != nil {
		return err
	}
	if missing != "" {
		return fmt.Errorf("%w: the server does not have %s yet", ErrNoPlace, missing)
	}
	purged, err := QueryGTIDs(ctx, s, fmt.Sprintf("SELECT GTID_SUBTRACT(@@GLOBAL.gtid_purged, '%s')", set))
	if err == nil && purged != "" {
		err = fmt.Errorf("%w: the server has purged %s; these transactions are still needed, because they are not in the set of GTIDs that you specified", ErrNoPlace, purged)
	}
	return err
}

// locateFile fails if the binlog file does not exist or no event starts at the offset. On
// MariaDB it adds the GTID set to the position.
func locateFile(ctx context.Context, s Querier, info ServerInfo, pos event.Position) (event.Position, error) {
	logs, err := s.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return pos, err
	}
	size := uint64(0)
	for _, row := range logs {
		if len(row) > 1 && row[0].String == pos.File {
			if size, err = strconv.ParseUint(row[1].String, 10, 64); err != nil {
				return pos, err
			}
		}
	}
	const firstEvent = 4
	switch {
	case size == 0:
		return pos, fmt.Errorf("%w: there is no binlog file %s", ErrNoPlace, pos.File)
	case pos.Offset < firstEvent || pos.Offset > size:
		return pos, fmt.Errorf("%w: offset %d is outside of %s; the file has %d bytes, and its first event begins at %d", ErrNoPlace, pos.Offset, pos.File, size, firstEvent)
	}
	if _, err := s.Query(ctx, fmt.Sprintf("SHOW BINLOG EVENTS IN '%s' FROM %d LIMIT 1", pos.File, pos.Offset)); err != nil {
		return pos, fmt.Errorf("%w: no event begins at %s (%w)", ErrNoPlace, pos, err)
	}
	if info.Flavor == event.MariaDB {
		set, err := QueryGTIDs(ctx, s, fmt.Sprintf("SELECT BINLOG_GTID_POS('%s', %d)", pos.File, pos.Offset))
		if err != nil {
			return pos, err
		}
		pos.GTIDs = event.GTIDText(strings.TrimSpace(set.String()))
	}
	return pos, nil
}

// DescribeRetained returns a sentence that describes the binlog files that the server retains.
func DescribeRetained(ctx context.Context, s Querier) string {
	logs, err := s.Query(ctx, "SHOW BINARY LOGS")
	if err != nil || len(logs) == 0 || len(logs[0]) == 0 {
		return "The server's binlog files could not be listed"
	}
	text := fmt.Sprintf("The server still has %s to %s", logs[0][0].String, logs[len(logs)-1][0].String)
	i := ServerInfo{}
	if err := InspectVariables(ctx, s, &i); err != nil || i.Flavor != event.MySQL || i.GTIDMode != "ON" {
		return text
	}
	if purged, err := QueryGTIDs(ctx, s, "SELECT @@GLOBAL.gtid_purged"); err == nil && purged != "" {
		text += fmt.Sprintf(", and has purged the transactions %q", purged)
	}
	return text
}
