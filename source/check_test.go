package source

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"cdcd/event"
)

// answers is a server that is made of strings: the rows of each statement, the
// columns of a row separated by "|".
type answers map[string][]string

func (a answers) Query(_ context.Context, query string) ([][]sql.NullString, error) {
	for prefix, rows := range a {
		if !strings.HasPrefix(query, prefix) {
			continue
		}
		var out [][]sql.NullString
		for _, row := range rows {
			var columns []sql.NullString
			for text := range strings.SplitSeq(row, "|") {
				columns = append(columns, sql.NullString{String: text, Valid: true})
			}
			out = append(out, columns)
		}
		return out, nil
	}
	return nil, errors.New("not expected: " + query)
}

func TestInspect(t *testing.T) {
	f := func(name string, a answers, want ServerInfo) {
		t.Helper()
		got, err := inspect(t.Context(), a)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			return
		}
		if d := cmp.Diff(want, got, cmpopts.IgnoreFields(ServerInfo{}, "Grants")); d != "" {
			t.Errorf("%s: -want +got\n%s", name, d)
		}
	}
	f("MySQL 8.4", answers{
		"SHOW GLOBAL VARIABLES": {
			"version|8.4.3-log", "server_id|5", "server_uuid|aaaa", "gtid_mode|ON", "log_bin|ON", "binlog_format|ROW",
			"binlog_row_image|FULL", "binlog_row_metadata|MINIMAL", "binlog_expire_logs_seconds|2592000",
			"expire_logs_days|0", "binlog_rows_query_log_events|OFF", "collation_server|utf8mb4_0900_ai_ci", "lower_case_table_names|0", "default_storage_engine|InnoDB",
		},
		"SELECT CURRENT_USER":           {"cdcd@10.%"},
		"SELECT CURRENT_ROLE":           {"NONE"},
		"SHOW GRANTS":                   {"GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `cdcd`@`10.%`"},
		"SHOW BINARY LOG STATUS":        {"binlog.000007|197|||aaaa:1-3,\nbbbb:1"},
		"SELECT @@GLOBAL.gtid_purged":   {"aaaa:1"},
		"SELECT @@GLOBAL.gtid_executed": {"not asked"},
	}, ServerInfo{
		Flavor: event.MySQL, Version: "8.4.3-log", Release: Release{8, 4, 3}, ServerID: "aaaa", ReplicaID: 5, GTIDMode: "ON",
		Position: event.Position{Flavor: event.MySQL, Server: "aaaa", File: "binlog.000007", Offset: 197, GTIDs: event.GTIDText("aaaa:1-3,bbbb:1")},
		Purged:   "aaaa:1", Retention: 30 * 24 * time.Hour, LogBin: true, BinlogFormat: "ROW", RowImage: "FULL", RowMetadata: "MINIMAL",
		CollationServer: "utf8mb4_0900_ai_ci", DefaultEngine: "InnoDB", Account: "'cdcd'@'10.%'",
	})
	f("MariaDB 10.11", answers{
		"SHOW GLOBAL VARIABLES":  {"version|10.11.6-MariaDB-1:log", "server_id|6", "log_bin|1", "expire_logs_days|0.5", "binlog_annotate_row_events|ON", "lower_case_table_names|1"},
		"SELECT CURRENT_USER":    {"o'neil@%"},
		"SHOW GRANTS":            {"GRANT ALL PRIVILEGES ON *.* TO `o'neil`@`%` IDENTIFIED BY PASSWORD '*ABC' WITH GRANT OPTION"},
		"SHOW MASTER STATUS":     {"bin.000001|4294967400||"},
		"SELECT BINLOG_GTID_POS": {"0-1-7"},
	}, ServerInfo{
		Flavor: event.MariaDB, Version: "10.11.6-MariaDB-1:log", Release: Release{10, 11, 6}, ServerID: "6", ReplicaID: 6,
		Position:  event.Position{Flavor: event.MariaDB, Server: "6", File: "bin.000001", Offset: 4294967400, GTIDs: event.GTIDText("0-1-7")},
		Retention: 12 * time.Hour, LogBin: true, LogsQueries: true, LowerCaseTables: 1, Account: "'o''neil'@'%'",
	})
	f("MariaDB 12.3 with its binlog in InnoDB, where no place can be asked for", answers{
		"SHOW GLOBAL VARIABLES": {"version|12.3.3-MariaDB-log", "server_id|6", "log_bin|ON", "binlog_storage_engine|InnoDB"},
		"SELECT CURRENT_USER":   {"a@b"},
		"SHOW GRANTS":           {"GRANT ALL PRIVILEGES ON *.* TO `a`@`b`"},
	}, ServerInfo{
		Flavor: event.MariaDB, Version: "12.3.3-MariaDB-log", Release: Release{12, 3, 3}, ServerID: "6", ReplicaID: 6,
		LogBin: true, BinlogEngine: "InnoDB", Account: "'a'@'b'",
	})
	f("MySQL 5.6 without GTIDs, and without the right to ask", answers{
		"SHOW GLOBAL VARIABLES":       {"version|5.6.14", "server_id|7", "server_uuid|cccc", "gtid_mode|OFF", "log_bin|ON"},
		"SELECT CURRENT_USER":         {"a@b"},
		"SHOW GRANTS":                 {"GRANT USAGE ON *.* TO 'a'@'b' IDENTIFIED BY PASSWORD <secret>"},
		"SELECT @@GLOBAL.gtid_purged": {""},
	}, ServerInfo{
		Flavor: event.MySQL, Version: "5.6.14", Release: Release{5, 6, 14}, ServerID: "cccc", ReplicaID: 7, GTIDMode: "OFF",
		LogBin: true, Account: "'a'@'b'",
	})
}

func TestGrants(t *testing.T) {
	f := func(want string, lines ...string) {
		t.Helper()
		g := ParseGrants(lines)
		var has []string
		for _, p := range []string{replicationSlave, replicationClient, PrivilegeSelect} {
			if g.Has(p) {
				has = append(has, p)
			} else if g.HasSomewhere(p) {
				has = append(has, "some "+p)
			}
		}
		if got := strings.Join(has, ", "); got != want {
			t.Errorf("%q: got %s, want %s", lines, got, want)
		}
	}
	f("")
	f("", "GRANT USAGE ON *.* TO 'a'@'b'")
	f("REPLICATION SLAVE, REPLICATION CLIENT, SELECT", "GRANT ALL PRIVILEGES ON *.* TO 'root'@'%' WITH GRANT OPTION", "GRANT PROXY ON ''@'' TO 'root'@'%'")
	f("REPLICATION SLAVE, REPLICATION CLIENT, some SELECT",
		"GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `a`@`%`", "GRANT SELECT, INSERT (`x`, `y`) ON `my db`.* TO `a`@`%`")
	f("REPLICATION SLAVE, REPLICATION CLIENT", "GRANT REPLICATION SLAVE, BINLOG MONITOR ON *.* TO `a`@`%` IDENTIFIED BY PASSWORD '*X'")
	f("REPLICATION CLIENT", "GRANT SUPER ON *.* TO `a`@`%`")
	f("some SELECT", "GRANT SELECT (`id`, `name`) ON `shop`.`orders` TO `a`@`%`")
	f("", "GRANT `reader`@`%` TO `a`@`%`", "GRANT PROXY ON 'x'@'y' TO 'a'@'b'")
	f("some REPLICATION SLAVE, some REPLICATION CLIENT, some SELECT", "GRANT ALL PRIVILEGES ON `db`.* TO `a`@`%`")
}

// TestGrants_Roles: MySQL prints what a role gives only when it is named.
func TestGrants_Roles(t *testing.T) {
	i := ServerInfo{Flavor: event.MySQL, Release: Release{8, 0, 36}}
	err := InspectAccount(t.Context(), answers{
		"SELECT CURRENT_USER":                               {"a@%"},
		"SELECT CURRENT_ROLE":                               {"`reader`@`%`"},
		"SHOW GRANTS FOR CURRENT_USER() USING `reader`@`%`": {"GRANT SELECT ON *.* TO `a`@`%`", "GRANT `reader`@`%` TO `a`@`%`"},
	}, &i)
	if err != nil || !i.Grants.Has(PrivilegeSelect) {
		t.Errorf("%+v, %v", i, err)
	}
}

// fine is a server that is as it should be.
func fine() ServerInfo {
	return ServerInfo{
		Flavor: event.MySQL, Version: "8.4.3", Release: Release{8, 4, 3}, ReplicaID: 1, GTIDMode: "ON", LogBin: true,
		BinlogFormat: "ROW", RowImage: "FULL", RowMetadata: "FULL", Account: "'a'@'%'",
		Grants: ParseGrants([]string{"GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `a`@`%`"}),
	}
}

func TestFindings(t *testing.T) {
	f := func(fatal bool, want string, change func(*ServerInfo, *Config)) {
		t.Helper()
		info, cfg := fine(), Config{Flavor: event.MySQL, ServerID: 7}
		change(&info, &cfg)
		found := Findings(info, cfg)
		if len(found) != 1 || found[0].Fatal != fatal || found[0].String() != want {
			t.Errorf("got %v\nwant %s", found, want)
		}
		if err := Check(info, cfg); (err != nil) != fatal {
			t.Errorf("%s: Check says %v", want, err)
		}
	}
	for _, image := range []string{"FULL", "FULL_NODUP"} { // MariaDB's second has all columns, too
		info := fine()
		info.RowImage = image
		if found := Findings(info, Config{Flavor: event.MySQL, ServerID: 7}); len(found) > 0 {
			t.Errorf("a server as it should be, %s: %v", image, found)
		}
	}
	f(true, "the server is mysql 8.4.3, but connector.class is for mariadb; fix: connector.class=io.debezium.connector.mysql.MySqlConnector",
		func(_ *ServerInfo, c *Config) { c.Flavor = event.MariaDB })
	f(false, "mysql 5.5.62 is older than 5.6, the oldest version that cdcd is tested with", func(i *ServerInfo, _ *Config) { i.Version, i.Release = "5.5.62", Release{5, 5, 62} })
	f(false, "database.server.id 7 is in use by a replica on db2, which is expected if this connector is running; two clients with one id may disconnect each other; fix: if that replica is not this connector, set database.server.id=9",
		func(i *ServerInfo, _ *Config) { i.Replicas = []Replica{{7, "db2"}, {8, "db3"}} })
	f(true, "database.server.id 1 is the server's own id: choose another; fix: database.server.id=2", func(_ *ServerInfo, c *Config) { c.ServerID = 1 })
	f(true, "the server has no server_id, which is required to stream the binlog; fix: SET PERSIST server_id = 1;", func(i *ServerInfo, _ *Config) { i.ReplicaID = 0 })
	f(true, "the binlog is off; fix: set log_bin=binlog and server_id=1 in the server's option file, and restart the server", func(i *ServerInfo, _ *Config) { i.LogBin = false })
	f(true, "the binlog is off; fix: enable automated backups on this instance, with a retention period of at least one day",
		func(i *ServerInfo, _ *Config) { i.LogBin, i.RDS.Is, i.Retention = false, true, minRetention })
	f(true, "the binlog is stored in InnoDB, but cdcd requires binlog files with names and offsets; fix: remove binlog_storage_engine from the server's option file and restart the server, which starts a new binlog",
		func(i *ServerInfo, _ *Config) { i.BinlogEngine = "InnoDB" })
	f(true, "binlog_format is MIXED, but ROW is required (open sessions keep the old value after a change); fix: SET PERSIST binlog_format = 'ROW';",
		func(i *ServerInfo, _ *Config) { i.BinlogFormat = "MIXED" })
	f(true, "'a'@'%' lacks REPLICATION SLAVE, which is required to read the binlog; fix: GRANT REPLICATION SLAVE ON *.* TO 'a'@'%';", func(i *ServerInfo, _ *Config) {
		i.Grants = ParseGrants([]string{"GRANT SELECT, REPLICATION CLIENT ON *.* TO `a`@`%`"})
	})
	f(true, "'a'@'%' lacks SELECT, which is required to read table definitions; fix: for each captured database, run a statement like GRANT SELECT ON `my\\_database`.* TO 'a'@'%';", func(i *ServerInfo, _ *Config) {
		i.Grants = ParseGrants([]string{"GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO `a`@`%`"})
	})
	f(false, "binlog_row_image is MINIMAL, so a missing column is published as unavailable.value.placeholder or null, or stops the connector; fix: SET GLOBAL binlog_row_image = 'FULL'; -- and binlog_row_image=FULL in the server's option file",
		func(i *ServerInfo, _ *Config) { i.RowImage, i.Release = "MINIMAL", Release{5, 7, 44} })
	f(false, "binlog_row_metadata is MINIMAL: the binlog does not contain column names; fix: SET PERSIST binlog_row_metadata = 'FULL';",
		func(i *ServerInfo, _ *Config) { i.RowMetadata = "MINIMAL" })
	f(false, "binlog retention is only 1h0m0s; fix: SET PERSIST binlog_expire_logs_seconds = 259200;", func(i *ServerInfo, _ *Config) { i.Retention = time.Hour })
	f(false, "include.query is on, but the server does not log statements; fix: SET PERSIST binlog_rows_query_log_events = ON;", func(_ *ServerInfo, c *Config) { c.Queries = true })
	f(false, "cdcd.context.headers is set, but the server does not log statements; fix: SET PERSIST binlog_rows_query_log_events = ON;", func(_ *ServerInfo, c *Config) { c.Comments = true })
}

func TestCheck_ListsAllProblems(t *testing.T) {
	err := Check(ServerInfo{Flavor: event.MySQL, Version: "5.7.44", Release: Release{5, 7, 44}, ReplicaID: 7, LogBin: true, BinlogFormat: "STATEMENT"}, Config{Flavor: event.MariaDB, ServerID: 7})
	for _, part := range []string{"connector.class", "own id", "binlog_format", replicationSlave, replicationClient, PrivilegeSelect} {
		if err == nil || !strings.Contains(err.Error(), part) {
			t.Errorf("%s is not in:\n%v", part, err)
		}
	}
}
