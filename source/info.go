package source

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/event"
)

// ServerInfo is what a server says about itself and about our account.
type ServerInfo struct {
	Flavor  event.Flavor
	Version string // as the server prints it
	Release Release

	// ServerID is what positions are tied to: MySQL's server_uuid, MariaDB's
	// server_id.
	ServerID  string
	Instance  string    // MariaDB: "hostname:port", since servers may share a server_id
	Galera    bool      // the server is a node of a Galera cluster
	ReplicaID uint32    // server_id, which no replica may share
	Replicas  []Replica // filled in by [InspectReplicas]

	// Position is where the binlog ends: what comes from now on. It is zero
	// when the binlog is off or we may not ask.
	Position  event.Position
	GTIDMode  string         // MySQL's gtid_mode; "" for MariaDB, which always has GTIDs
	Purged    event.GTIDText // MySQL: transactions that no binlog file holds any more
	Retention time.Duration  // of binlog files; 0 for ever, on RDS for no certain time
	RDS       RDS            // asked when a session starts

	LogBin       bool
	BinlogEngine string // MariaDB's binlog_storage_engine; "" for files
	BinlogFormat string
	RowImage     string
	RowMetadata  string // "" where the server is too old for it
	LogsQueries  bool   // statements stand beside their rows
	LogsCascades bool   // changes by cascading foreign keys have row events, if they are made on this server

	BinlogDoDB, BinlogIgnoreDB []string // the server's options of these names
	LogsReplicated             bool     // log_slave_updates, or log_replica_updates
	// Replicates tells whether changes come from other servers. It is asked when a
	// session starts, and only where LogsReplicated is false.
	Replicates bool

	CollationServer string
	LowerCaseTables int    // lower_case_table_names
	DefaultEngine   string // default_storage_engine
	TimeZone        string // time_zone, with system_time_zone where that is SYSTEM
	Account         string
	Grants          Grants
}

// TracksSnapshots is whether the server says what a query has seen: by its GTIDs, or as
// MariaDB by the place of a view.
func (i ServerInfo) TracksSnapshots() bool { return i.Flavor == event.MariaDB || i.GTIDMode == "ON" }

// Release is a server's version by its numbers.
type Release struct{ Major, Minor, Patch int }

// AtLeast tells whether r is the given release or a later one.
func (r Release) AtLeast(major, minor, patch int) bool {
	if r.Major != major {
		return r.Major > major
	}
	if r.Minor != minor {
		return r.Minor > minor
	}
	return r.Patch >= patch
}

var releaseNumbers = regexp.MustCompile(`(\d+)\.(\d+)\.(\d+)`)

func parseRelease(version string) Release {
	m := releaseNumbers.FindStringSubmatch(strings.TrimPrefix(version, "5.5.5-"))
	if m == nil {
		return Release{}
	}
	n := func(s string) int {
		i, _ := strconv.Atoi(s) // digits
		return i
	}
	return Release{n(m[1]), n(m[2]), n(m[3])}
}

// Querier is what Inspect needs of a connection; *Server implements it.
type Querier interface {
	Query(ctx context.Context, query string) ([][]sql.NullString, error)
}

// Inspect asks the server for everything that [Check] and the start of a
// stream need.
func (s *Server) Inspect(ctx context.Context) (ServerInfo, error) { return inspect(ctx, s) }

func inspect(ctx context.Context, s Querier) (ServerInfo, error) {
	i := ServerInfo{}
	for _, ask := range []func(context.Context, Querier, *ServerInfo) error{InspectVariables, InspectAccount, InspectBinlogEnd, InspectGTIDSets} {
		if err := ask(ctx, s, &i); err != nil {
			return ServerInfo{}, fmt.Errorf("inspect the server: %w", err)
		}
	}
	return i, nil
}

// inspected are the variables that are read; a server knows those it has.
var inspected = []string{
	"version", "server_id", "server_uuid", "hostname", "port", "wsrep_on", "gtid_mode", "log_bin", "binlog_format", "binlog_row_image",
	"binlog_row_metadata", "binlog_expire_logs_seconds", "expire_logs_days", "binlog_expire_logs_auto_purge", "basedir", "aurora_version",
	"binlog_storage_engine", "log_slave_updates", "log_replica_updates", "binlog_rows_query_log_events", "binlog_annotate_row_events", "collation_server", "lower_case_table_names", "default_storage_engine",
	"time_zone", "system_time_zone", "innodb_native_foreign_keys",
}

// InspectVariables fills in what the global variables say.
func InspectVariables(ctx context.Context, s Querier, i *ServerInfo) error {
	rows, err := s.Query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('"+strings.Join(inspected, "','")+"')")
	if err != nil {
		return err
	}
	v := map[string]string{}
	for _, row := range rows {
		if len(row) == 2 {
			v[strings.ToLower(row[0].String)] = row[1].String
		}
	}
	i.Flavor, i.Version, i.Release = event.MySQL, v["version"], parseRelease(v["version"])
	i.ServerID, i.ReplicaID, i.GTIDMode = v["server_uuid"], uint32(number(v["server_id"])), strings.ToUpper(v["gtid_mode"])
	if strings.Contains(strings.ToLower(i.Version), "mariadb") {
		i.Flavor, i.ServerID, i.GTIDMode = event.MariaDB, v["server_id"], ""
		i.Galera = on(v["wsrep_on"])
		if v["port"] != "" {
			i.Instance = v["hostname"] + ":" + v["port"]
		}
	}
	i.LogBin, i.BinlogEngine = on(v["log_bin"]), v["binlog_storage_engine"]
	i.BinlogFormat, i.RowImage = strings.ToUpper(v["binlog_format"]), strings.ToUpper(v["binlog_row_image"])
	i.RowMetadata = strings.ToUpper(v["binlog_row_metadata"])
	i.LogsQueries = on(v["binlog_rows_query_log_events"]) || on(v["binlog_annotate_row_events"])
	i.LogsReplicated = on(v["log_slave_updates"]) || on(v["log_replica_updates"])
	i.LogsCascades = strings.EqualFold(v["innodb_native_foreign_keys"], "OFF") // MySQL 9.6 added the variable
	i.CollationServer = v["collation_server"]
	i.DefaultEngine = v["default_storage_engine"]
	if i.TimeZone = v["time_zone"]; i.TimeZone == "SYSTEM" {
		i.TimeZone = v["system_time_zone"]
	}
	i.LowerCaseTables = int(number(v["lower_case_table_names"]))
	i.Retention = retention(v["binlog_expire_logs_seconds"], v["expire_logs_days"])
	if strings.EqualFold(v["binlog_expire_logs_auto_purge"], "OFF") {
		i.Retention = 0
	}
	i.RDS.Is = i.RDS.Is || v["aurora_version"] != "" || strings.HasPrefix(v["basedir"], "/rdsdbbin/")
	return nil
}

func on(value string) bool { return strings.EqualFold(value, "ON") || value == "1" }

// number reads what the server prints as one; 0 for anything else.
func number(text string) float64 {
	n, _ := strconv.ParseFloat(text, 64)
	return n
}

// retention reads the newer variable in seconds, else the older one in days,
// which MariaDB allows fractions of.
func retention(seconds, days string) time.Duration {
	if n := number(seconds); n > 0 {
		return time.Duration(n) * time.Second
	}
	return time.Duration(number(days) * 24 * float64(time.Hour))
}

// InspectBinlogEnd asks where the binlog ends, and which transactions lie before. With
// MySQL both come in one answer, and so belong together.
func InspectBinlogEnd(ctx context.Context, s Querier, i *ServerInfo) error {
	if !i.LogBin || i.BinlogEngine != "" || !i.Grants.Has(replicationClient) {
		return nil
	}
	query := "SHOW MASTER STATUS"
	if i.Flavor == event.MySQL && i.Release.AtLeast(8, 2, 0) {
		query = "SHOW BINARY LOG STATUS"
	}
	rows, err := s.Query(ctx, query)
	if err != nil || len(rows) == 0 || len(rows[0]) < 2 {
		return err
	}
	offset, err := strconv.ParseUint(rows[0][1].String, 10, 64)
	if err != nil {
		return fmt.Errorf("%s: offset %q: %w", query, rows[0][1].String, err)
	}
	i.Position = event.Position{Flavor: i.Flavor, Server: i.ServerID, File: rows[0][0].String, Offset: offset}
	if len(rows[0]) > 3 {
		i.BinlogDoDB, i.BinlogIgnoreDB = eachDatabase(rows[0][2]), eachDatabase(rows[0][3])
	}
	if i.GTIDMode == "ON" && len(rows[0]) > 4 {
		i.Position.GTIDs = gtids(rows[0][4])
	}
	return nil
}

// eachDatabase reads what the server prints of an option that was given for each of them.
func eachDatabase(s sql.NullString) []string {
	if s.String == "" {
		return nil
	}
	return strings.Split(s.String, ",")
}

func gtids(s sql.NullString) event.GTIDText {
	return event.GTIDText(strings.ReplaceAll(s.String, "\n", ""))
}

// InspectGTIDSets asks for the GTID sets that did not come with the end of the binlog.
func InspectGTIDSets(ctx context.Context, s Querier, i *ServerInfo) (err error) {
	switch {
	case i.Flavor == event.MariaDB && i.Position.File != "":
		i.Position.GTIDs, err = QueryGTIDs(ctx, s, fmt.Sprintf("SELECT BINLOG_GTID_POS('%s', %d)", i.Position.File, i.Position.Offset))
	case i.GTIDMode != "":
		i.Purged, err = QueryGTIDs(ctx, s, "SELECT @@GLOBAL.gtid_purged")
	}
	return err
}

// QueryGTIDs runs a query whose only value is a GTID set.
func QueryGTIDs(ctx context.Context, s Querier, query string) (event.GTIDText, error) {
	rows, err := s.Query(ctx, query)
	if err != nil || len(rows) != 1 || len(rows[0]) != 1 {
		return "", err
	}
	return gtids(rows[0][0]), nil
}

// Ignores tells whether the server keeps the rows of a database out of its binlog.
// Where it has binlog-do-db, binlog-ignore-db does not count.
func (i ServerInfo) Ignores(database string) bool {
	if len(i.BinlogDoDB) > 0 {
		return !slices.ContainsFunc(i.BinlogDoDB, func(name string) bool { return strings.EqualFold(name, database) })
	}
	return slices.Contains(i.BinlogIgnoreDB, database)
}
