package source

import (
	"errors"
	"fmt"
	"time"

	"cdcd/event"
	"cdcd/internal/problem"
)

// Check returns an error that lists every problem that prevents cfg from working with the
// server, each with its fix. It returns nil if there are none.
func Check(info ServerInfo, cfg Config) error {
	var errs []error
	for _, f := range Findings(info, cfg) {
		if f.Fatal {
			errs = append(errs, problem.New(f.Code, f.String()))
		}
	}
	return errors.Join(errs...)
}

// Findings returns the fatal problems that [Check] reports, and also warnings.
func Findings(info ServerInfo, cfg Config) []event.Finding {
	_, found := Review(info, cfg)
	return found
}

// Review checks the server's settings and privileges against cfg. It returns a sentence for
// each check that passed, and the problems that it found.
func Review(info ServerInfo, cfg Config) (passed []string, found []event.Finding) {
	c := checker{info: info, cfg: cfg}
	for _, step := range []struct {
		check   func()
		success string
	}{
		{c.checkIdentity, fmt.Sprintf("database.server.id %d is not used by the server or its known replicas", cfg.ServerID)},
		{c.checkBinlog, "the binlog is enabled and uses ROW format"},
		{c.checkGrants, "the account has the privileges to read the binlog"},
		{c.checkRecommended, "row images are complete, and binlog retention is sufficient"},
	} {
		before := len(c.found)
		step.check()
		if len(c.found) == before {
			passed = append(passed, step.success)
		}
	}
	return passed, c.found
}

type checker struct {
	found []event.Finding
	info  ServerInfo
	cfg   Config
}

func (c *checker) fatal(code problem.Code, fix, format string, args ...any) {
	c.found = append(c.found, event.Finding{Fatal: true, Text: fmt.Sprintf(format, args...), Fix: fix, Code: code})
}

func (c *checker) warn(fix, format string, args ...any) {
	c.found = append(c.found, event.Finding{Text: fmt.Sprintf(format, args...), Fix: fix})
}

func (c *checker) checkIdentity() {
	i := c.info
	if i.Flavor != c.cfg.Flavor {
		class := map[event.Flavor]string{
			event.MySQL:   "io.debezium.connector.mysql.MySqlConnector",
			event.MariaDB: "io.debezium.connector.mariadb.MariaDbConnector",
		}[i.Flavor]
		c.fatal("server.settings", "connector.class="+class, "the server is %s %s, but connector.class is for %s", i.Flavor, i.Version, c.cfg.Flavor)
	}
	if oldest := (map[event.Flavor]Release{event.MySQL: {5, 6, 0}, event.MariaDB: {10, 5, 0}})[i.Flavor]; i.Release != (Release{}) && !i.Release.AtLeast(oldest.Major, oldest.Minor, 0) {
		c.warn("", "%s %s is older than %d.%d, the oldest version that cdcd is tested with", i.Flavor, i.Version, oldest.Major, oldest.Minor)
	}
	if i.ReplicaID == 0 {
		c.fatal("server.settings", i.Host().Set("server_id", "1"), "the server has no server_id, which is required to stream the binlog")
	}
	if i.ReplicaID == c.cfg.ServerID {
		c.fatal("server.settings", c.serverIDFix(), "database.server.id %d is the server's own id: choose another", i.ReplicaID)
	}
	for _, r := range i.Replicas {
		if r.ID == c.cfg.ServerID {
			c.warn("if that replica is not this connector, set "+c.serverIDFix(),
				"database.server.id %d is in use by a replica on %s, which is expected if this connector is running; two clients with one id may disconnect each other", r.ID, r.Host)
		}
	}
}

func (c *checker) serverIDFix() string {
	return fmt.Sprintf("database.server.id=%d", c.info.freeID(c.cfg.ServerID))
}

func (c *checker) checkBinlog() {
	i := c.info
	if !i.LogBin {
		c.fatal("server.settings", i.Host().EnableBinlog(i.BinlogFormat), "the binlog is off")
		return
	}
	if i.BinlogEngine != "" {
		c.fatal("server.binlog-files", "remove binlog_storage_engine from the server's option file and restart the server, which starts a new binlog",
			"the binlog is stored in %s, but cdcd requires binlog files with names and offsets", i.BinlogEngine)
	}
	if i.BinlogFormat != "ROW" {
		c.fatal("server.settings", i.Host().Set("binlog_format", "'ROW'"), "binlog_format is %s, but ROW is required (open sessions keep the old value after a change)", i.BinlogFormat)
	}
}

func (c *checker) checkGrants() {
	need := func(privilege, purpose string) {
		c.fatal("server.privileges", fmt.Sprintf("GRANT %s ON *.* TO %s;", privilege, c.info.Account), "%s lacks %s, which is required to %s", c.info.Account, privilege, purpose)
	}
	g := c.info.Grants
	if !g.Has(replicationSlave) {
		need(replicationSlave, "read the binlog")
	}
	if !g.Has(replicationClient) {
		need(replicationClient, "query the current binlog position")
	}
	if !g.HasSomewhere(PrivilegeSelect) {
		c.fatal("server.privileges", c.info.Host().GrantEachDatabase(c.info.Account), "%s lacks %s, which is required to %s", c.info.Account, PrivilegeSelect, "read table definitions")
	}
}

// minRetention is the shortest binlog retention that causes no warning. An outage longer than
// the retention loses unread binlog files.
const minRetention = 24 * time.Hour

func (c *checker) checkRecommended() {
	i := c.info
	if i.RowImage != "FULL" && i.RowImage != "FULL_NODUP" && i.RowImage != "" {
		c.warn(i.Host().Set("binlog_row_image", "'FULL'"), "binlog_row_image is %s, so a missing column is published as unavailable.value.placeholder or null, or stops the connector", i.RowImage)
	}
	if i.RowMetadata != "FULL" && i.RowMetadata != "" {
		c.warn(i.Host().Set("binlog_row_metadata", "'FULL'"), "binlog_row_metadata is %s: the binlog does not contain column names", i.RowMetadata)
	}
	if i.Flavor == event.MySQL && i.LogBin && i.GTIDMode != "ON" {
		c.warn(i.Host().EnableGTIDs(), "gtid_mode is %q: the stored position is valid only on this server", i.GTIDMode)
	}
	if i.LocalGTIDs {
		c.warn("on every node, set wsrep_gtid_mode=ON, the same wsrep_gtid_domain_id, and a gtid_domain_id that differs from it",
			"GTIDs differ between Galera nodes: the stored position is valid only on this node, so the connector cannot fail over")
	}
	c.checkRetention()
	if (c.cfg.Queries || c.cfg.Comments) && !i.LogsQueries {
		variable := "binlog_rows_query_log_events"
		if i.Flavor == event.MariaDB {
			variable = "binlog_annotate_row_events"
		}
		if c.cfg.Queries {
			c.warn(i.Host().Set(variable, "ON"), "include.query is on, but the server does not log statements")
		}
		if c.cfg.Comments {
			c.warn(i.Host().Set(variable, "ON"), "cdcd.context.headers is set, but the server does not log statements")
		}
	}
}
