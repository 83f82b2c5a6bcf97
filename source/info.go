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

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/server/hosting"
)

// ServerInfo describes a server's settings and the connector's account.
type ServerInfo struct {
	Flavor  event.Flavor
	Version string // the server's @@version
	Release Release

	// ServerID identifies the server in stored binlog positions: server_uuid on MySQL,
	// server_id on MariaDB.
	ServerID  string
	Instance  string    // MariaDB: "hostname:port", since servers may share a server_id
	Galera    bool      // the server is a node of a Galera cluster
	ReplicaID uint32    // the server's own server_id
	Replicas  []Replica // the registered replicas, set by [InspectReplicas]
	// LocalGTIDs is true for a Galera node whose GTIDs may identify other transactions on the other
	// nodes, because it numbers replicated and local writes in one sequence.
	LocalGTIDs bool

	// Position is the current end of the binlog. It is zero if the binlog is disabled or the
	// account lacks REPLICATION CLIENT.
	Position event.Position
	GTIDMode string         // MySQL's gtid_mode; "" for MariaDB, which always has GTIDs
	Purged   event.GTIDText // MySQL's gtid_purged
	// Retention is how long the server keeps binlog files. Zero means indefinitely, except on
	// a managed service, which may then purge them at any time.
	Retention time.Duration
	RDS       RDS             // Amazon RDS and Aurora details, set by [InspectRDS]
	Service   hosting.Service // the managed service that the variables reveal

	LogBin       bool
	BinlogEngine string // MariaDB's binlog_storage_engine; "" for a file-based binlog
	BinlogFormat string
	RowImage     string
	RowMetadata  string // binlog_row_metadata; empty on servers without it
	LogsQueries  bool   // the binlog contains the SQL statement of row events
	LogsCascades bool   // foreign key cascades that originate on this server produce row events

	BinlogDoDB, BinlogIgnoreDB []string // binlog-do-db and binlog-ignore-db
	LogsReplicated             bool     // log_slave_updates, or log_replica_updates
	// Replicates is true if the server applies changes from other servers without writing them
	// to its own binlog. [InspectReplication] sets it when the connector starts.
	Replicates bool

	CollationServer string
	LowerCaseTables int    // lower_case_table_names
	DefaultEngine   string // default_storage_engine
	TimeZone        string // time_zone, or system_time_zone if time_zone is SYSTEM
	Account         string
	Grants          Grants
}

// TracksSnapshots reports whether the server can identify the transactions visible to a query:
// MySQL through GTIDs, MariaDB through the binlog position of a consistent read.
func (i ServerInfo) TracksSnapshots() bool { return i.Flavor == event.MariaDB || i.GTIDMode == "ON" }

// Host returns where the server runs, which determines how its settings are changed.
func (i ServerInfo) Host() hosting.Host {
	h := hosting.Host{Service: i.Service, MySQL8: i.Flavor == event.MySQL && i.Release.AtLeast(8, 0, 0), PartialRevokes: i.Grants.partialRevokes}
	if i.RDS.Is && h.Service == hosting.SelfManaged {
		h.Service = hosting.RDS
	}
	return h
}

// Release is a parsed server version.
type Release struct{ Major, Minor, Patch int }

// AtLeast reports whether r is the given release or a later one.
func (r Release) AtLeast(major, minor, patch int) bool {
	return slices.Compare([]int{r.Major, r.Minor, r.Patch}, []int{major, minor, patch}) >= 0
}

var releaseNumbers = regexp.MustCompile(`(\d+)\.(\d+)\.(\d+)`)

func parseRelease(version string) Release {
	m := releaseNumbers.FindStringSubmatch(strings.TrimPrefix(version, "5.5.5-"))
	if m == nil {
		return Release{}
	}
	return Release{int(parseNumber(m[1])), int(parseNumber(m[2])), int(parseNumber(m[3]))}
}

// Querier runs SQL queries for the Inspect functions. *Server implements it.
type Querier interface {
	Query(ctx context.Context, query string) ([][]sql.NullString, error)
}

// Inspect queries the information that is needed for [Check] and to start streaming.
func (s *Server) Inspect(ctx context.Context) (ServerInfo, error) { return inspect(ctx, s) }

func inspect(ctx context.Context, s Querier) (ServerInfo, error) {
	i := ServerInfo{}
	for _, step := range []func(context.Context, Querier, *ServerInfo) error{InspectVariables, InspectAccount, InspectBinlogEnd, InspectGTIDSets} {
		if err := step(ctx, s, &i); err != nil {
			return ServerInfo{}, fmt.Errorf("inspect the server: %w", err)
		}
	}
	return i, nil
}

// inspectedVariables lists the global variables to read. SHOW VARIABLES omits those that a
// server lacks, so one list works for all versions.
var inspectedVariables = []string{
	"version", "server_id", "server_uuid", "hostname", "port", "wsrep_on", "gtid_mode", "log_bin", "binlog_format", "binlog_row_image",
	"binlog_row_metadata", "binlog_expire_logs_seconds", "expire_logs_days", "binlog_expire_logs_auto_purge", "basedir", "aurora_version",
	"binlog_storage_engine", "log_slave_updates", "log_replica_updates", "binlog_rows_query_log_events", "binlog_annotate_row_events", "collation_server", "lower_case_table_names", "default_storage_engine",
	"time_zone", "system_time_zone", "innodb_native_foreign_keys", "wsrep_gtid_mode", "wsrep_gtid_domain_id", "gtid_domain_id",
	"azure_server_name", "aad_auth_only", "partial_revokes",
}

// InspectVariables fills in the fields of i that come from global variables.
func InspectVariables(ctx context.Context, s Querier, i *ServerInfo) error {
	rows, err := s.Query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('"+strings.Join(inspectedVariables, "','")+"')")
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
	i.ServerID, i.ReplicaID, i.GTIDMode = v["server_uuid"], uint32(parseNumber(v["server_id"])), strings.ToUpper(v["gtid_mode"])
	if strings.Contains(strings.ToLower(i.Version), "mariadb") {
		i.Flavor, i.ServerID, i.GTIDMode = event.MariaDB, v["server_id"], ""
		i.Galera = isOn(v["wsrep_on"])
		i.LocalGTIDs = i.Galera && (!isOn(v["wsrep_gtid_mode"]) || v["wsrep_gtid_domain_id"] == v["gtid_domain_id"])
		if v["port"] != "" {
			i.Instance = v["hostname"] + ":" + v["port"]
		}
	}
	i.LogBin, i.BinlogEngine = isOn(v["log_bin"]), v["binlog_storage_engine"]
	i.BinlogFormat, i.RowImage = strings.ToUpper(v["binlog_format"]), strings.ToUpper(v["binlog_row_image"])
	i.RowMetadata = strings.ToUpper(v["binlog_row_metadata"])
	i.LogsQueries = isOn(v["binlog_rows_query_log_events"]) || isOn(v["binlog_annotate_row_events"])
	i.LogsReplicated = isOn(v["log_slave_updates"]) || isOn(v["log_replica_updates"])
	i.LogsCascades = strings.EqualFold(v["innodb_native_foreign_keys"], "OFF") // false before MySQL 9.6, which added the variable
	i.Grants.partialRevokes = isOn(v["partial_revokes"])
	i.CollationServer = v["collation_server"]
	i.DefaultEngine = v["default_storage_engine"]
	if i.TimeZone = v["time_zone"]; i.TimeZone == "SYSTEM" {
		i.TimeZone = v["system_time_zone"]
	}
	i.LowerCaseTables = int(parseNumber(v["lower_case_table_names"]))
	i.Retention = parseRetention(v["binlog_expire_logs_seconds"], v["expire_logs_days"])
	if strings.EqualFold(v["binlog_expire_logs_auto_purge"], "OFF") {
		i.Retention = 0
	}
	i.Service = hosting.Detect(v)
	i.RDS.Is = i.RDS.Is || i.Service == hosting.RDS || i.Service == hosting.Aurora
	return nil
}

func isOn(value string) bool { return strings.EqualFold(value, "ON") || value == "1" }

// parseNumber parses a numeric result. It returns 0 if text is not a number.
func parseNumber(text string) float64 {
	n, _ := strconv.ParseFloat(text, 64)
	return n
}

// parseRetention parses binlog_expire_logs_seconds, or else the older expire_logs_days, which
// may be fractional on MariaDB.
func parseRetention(seconds, days string) time.Duration {
	if n := parseNumber(seconds); n > 0 {
		return time.Duration(n) * time.Second
	}
	return time.Duration(parseNumber(days) * 24 * float64(time.Hour))
}

// InspectBinlogEnd reads the current binlog position. MySQL returns the executed GTID set in
// the same row, so the two are consistent.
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
		i.BinlogDoDB, i.BinlogIgnoreDB = splitDatabases(rows[0][2]), splitDatabases(rows[0][3])
	}
	if i.GTIDMode == "ON" && len(rows[0]) > 4 {
		i.Position.GTIDs = toGTIDText(rows[0][4])
	}
	return nil
}

// splitDatabases parses the comma-separated Binlog_Do_DB or Binlog_Ignore_DB column.
func splitDatabases(s sql.NullString) []string {
	if s.String == "" {
		return nil
	}
	return strings.Split(s.String, ",")
}

func toGTIDText(s sql.NullString) event.GTIDText {
	return event.GTIDText(strings.ReplaceAll(s.String, "\n", ""))
}

// InspectGTIDSets reads the GTID sets that [InspectBinlogEnd] does not: MariaDB's current
// position and MySQL's gtid_purged.
func InspectGTIDSets(ctx context.Context, s Querier, i *ServerInfo) (err error) {
	switch {
	case i.Flavor == event.MariaDB && i.Position.File != "":
		i.Position.GTIDs, err = QueryGTIDs(ctx, s, binlog.PlaceQuery(i.Position))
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
	return toGTIDText(rows[0][0]), nil
}

// Ignores reports whether the server omits a database's rows from its binlog. binlog-do-db
// takes precedence over binlog-ignore-db.
func (i ServerInfo) Ignores(database string) bool {
	if len(i.BinlogDoDB) > 0 {
		return !slices.ContainsFunc(i.BinlogDoDB, func(name string) bool { return strings.EqualFold(name, database) })
	}
	return slices.Contains(i.BinlogIgnoreDB, database)
}
