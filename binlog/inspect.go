package binlog

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/position"
)

// Inspect reads the facts about a server's binlog that determine whether a reader can continue there.
func Inspect(ctx context.Context, query queryFunc, flavor event.Flavor, scope position.Scope) (s position.Facts, err error) {
	readGTIDs, needsFiles := readMySQLGTIDs, scope == position.Files
	if flavor == event.MariaDB {
		readGTIDs, needsFiles = readMariaDBGTIDs, scope >= position.Retained
	}
	if !needsFiles {
		return readGTIDs(ctx, query, "")
	}
	files, err := listBinlogFiles(ctx, query)
	if files = slices.DeleteFunc(files, listedFile.isDeleted); len(files) == 0 {
		return s, cmp.Or(err, fmt.Errorf("%w: it lists no files", ErrDump))
	}
	s, err = readGTIDs(ctx, query, files[0].name)
	s.Oldest.Server, s.Oldest.File, s.Oldest.Offset = s.ID, files[0].name, uint64(len(magic))
	for _, f := range files {
		s.Files, s.End.File, s.End.Offset = append(s.Files, f.name), f.name, f.size
	}
	return s, err
}

func readMySQLGTIDs(ctx context.Context, query queryFunc, _ string) (position.Facts, error) {
	// A GTID moves from gtid_owned to gtid_executed on commit. Reading them in that order
	// ensures that it appears in at least one.
	row, err := queryRow(ctx, query, "@@GLOBAL.gtid_owned", "@@GLOBAL.gtid_executed", "@@GLOBAL.gtid_purged", "@@GLOBAL.gtid_mode", "@@GLOBAL.server_uuid")
	if err != nil {
		return position.Facts{}, err
	}
	end, err1 := parseGTIDs(event.MySQL, row[1].String)
	oldest, err2 := parseGTIDs(event.MySQL, row[2].String)
	return position.Facts{
		ID: row[4].String, HasGTIDs: row[3].String == "ON",
		Logged: end.Before, Applied: position.MySQLSet(parseOwned(row[0].String)), Oldest: oldest, End: end,
	}, errors.Join(err1, err2)
}

// readMariaDBGTIDs reads only the scope position.Executed if firstFile is "".
func readMariaDBGTIDs(ctx context.Context, query queryFunc, firstFile string) (position.Facts, error) {
	purged, galera := "''", "''"
	if firstFile != "" {
		purged = fmt.Sprintf("BINLOG_GTID_POS(%s, %d)", quoteFile(firstFile), len(magic))
		// A build without Galera has no variable wsrep_on.
		galera = "(SELECT variable_value FROM information_schema.global_variables WHERE variable_name = 'wsrep_on')"
	}
	row, err := queryRow(ctx, query, purged, "@@GLOBAL.gtid_binlog_pos", "@@GLOBAL.gtid_binlog_state", "@@GLOBAL.gtid_slave_pos", "@@GLOBAL.server_id", galera)
	if err != nil {
		return position.Facts{}, err
	}
	if firstFile != "" && !row[0].Valid {
		return position.Facts{}, fmt.Errorf("%w: binlog file %s was purged during the query", errConnectionLost, firstFile)
	}
	oldest, err1 := parseGTIDs(event.MariaDB, row[0].String)
	end, err2 := parseGTIDs(event.MariaDB, row[1].String)
	logged, err3 := position.ParseSet(event.MariaDB, row[2].String)
	applied, err4 := position.ParseSet(event.MariaDB, row[3].String)
	return position.Facts{
		ID: row[4].String, HasGTIDs: true, Galera: row[5].String == "ON",
		Logged: logged, Applied: applied, Oldest: oldest, End: end,
	}, errors.Join(err1, err2, err3, err4)
}

// queryRow selects expressions, and removes the line breaks that MySQL prints in GTID sets.
func queryRow(ctx context.Context, query queryFunc, expressions ...string) ([]sql.NullString, error) {
	rows, err := query(ctx, "SELECT "+strings.Join(expressions, ", "))
	if err != nil || len(rows) != 1 || len(rows[0]) != len(expressions) {
		return nil, cmp.Or(err, errors.New("cannot parse the server's GTID variables"))
	}
	for i, cell := range rows[0] {
		rows[0][i].String = strings.ReplaceAll(cell.String, "\n", "")
	}
	return rows[0], nil
}

// inspectServer reads all facts on a new connection.
func inspectServer(ctx context.Context, cfg Config) (s position.Facts, err error) {
	err = onNewConnection(ctx, cfg, func(query queryFunc) (err error) {
		s, err = Inspect(ctx, query, cfg.Flavor, position.Files)
		return err
	})
	if err != nil {
		return s, fmt.Errorf("inspect the binlog of %s:%d: %w", cfg.Host, cfg.Port, classifyDumpError(err, resumePlan{}))
	}
	s.Oldest.Server = cfg.Server // the reader's positions have that name, which may be ""
	return s, nil
}
