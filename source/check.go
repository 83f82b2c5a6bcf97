package source

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"cdcd/event"
)

// Check returns an error that lists everything that keeps cfg from working
// with the server, with the SQL that mends it; nil when nothing does.
func Check(info ServerInfo, cfg Config) error {
	var errs []error
	for _, f := range Findings(info, cfg) {
		if f.Fatal {
			errs = append(errs, errors.New(f.String()))
		}
	}
	return errors.Join(errs...)
}

// Findings lists what Check refuses, and what is merely worth knowing.
func Findings(info ServerInfo, cfg Config) []event.Finding {
	_, found := Review(info, cfg)
	return found
}

// Review returns the findings, and a sentence for each check that passed.
func Review(info ServerInfo, cfg Config) (passed []string, found []event.Finding) {
	c := checker{info: info, cfg: cfg}
	for _, step := range []struct {
		look func()
		fine string
	}{
		{c.identity, fmt.Sprintf("database.server.id %d is nobody else's, as far as the server tells", cfg.ServerID)},
		{c.binlog, "the binlog is on, and holds rows"},
		{c.grants, "the account has the rights to follow the binlog"},
		{c.advice, "rows are logged whole, and are kept for long enough"},
	} {
		before := len(c.found)
		if step.look(); len(c.found) == before {
			passed = append(passed, step.fine)
		}
	}
	return passed, c.found
}

type checker struct {
	found []event.Finding
	info  ServerInfo
	cfg   Config
}

func (c *checker) fatal(fix, format string, args ...any) {
	c.found = append(c.found, event.Finding{Fatal: true, Text: fmt.Sprintf(format, args...), Fix: fix})
}

func (c *checker) warn(fix, format string, args ...any) {
	c.found = append(c.found, event.Finding{Text: fmt.Sprintf(format, args...), Fix: fix})
}

// set is the statement that changes a variable for good where the server can
// keep it, otherwise until it is restarted.
func (c *checker) set(variable, value string) string {
	if c.info.RDS.Is {
		return fmt.Sprintf("%s=%s in the parameter group;", variable, strings.Trim(value, "'"))
	}
	if c.info.Flavor == event.MySQL && c.info.Release.AtLeast(8, 0, 0) {
		return fmt.Sprintf("SET PERSIST %s = %s;", variable, value)
	}
	return fmt.Sprintf("SET GLOBAL %s = %s; -- and %s=%s in the server's own file", variable, value, variable, strings.Trim(value, "'"))
}

func (c *checker) identity() {
	i := c.info
	if i.Flavor != c.cfg.Flavor {
		class := map[event.Flavor]string{
			event.MySQL:   "io.debezium.connector.mysql.MySqlConnector",
			event.MariaDB: "io.debezium.connector.mariadb.MariaDbConnector",
		}[i.Flavor]
		c.fatal("connector.class="+class, "the server is %s %s, the connector is made for %s", i.Flavor, i.Version, c.cfg.Flavor)
	}
	if oldest := (map[event.Flavor]Release{event.MySQL: {5, 6, 0}, event.MariaDB: {10, 5, 0}})[i.Flavor]; i.Release != (Release{}) && !i.Release.AtLeast(oldest.Major, oldest.Minor, 0) {
		c.warn("", "%s %s is older than the servers that cdcd is tested with, from %d.%d on", i.Flavor, i.Version, oldest.Major, oldest.Minor)
	}
	if i.ReplicaID == 0 {
		c.fatal(c.set("server_id", "1"), "the server has no server_id, and gives no binlog without one")
	}
	if i.ReplicaID == c.cfg.ServerID {
		c.fatal(c.anotherID(), "database.server.id %d is the server's own id: choose another", i.ReplicaID)
	}
	for _, r := range i.Replicas {
		if r.ID == c.cfg.ServerID {
			c.warn(c.anotherID(), "database.server.id %d is in use by a replica on %s: unless that is this connector, the two throw each other out", r.ID, r.Host)
		}
	}
}

func (c *checker) anotherID() string {
	return fmt.Sprintf("database.server.id=%d", c.info.freeID(c.cfg.ServerID))
}

func (c *checker) binlog() {
	i := c.info
	if !i.LogBin {
		c.fatal("log_bin=binlog and server_id=1 in the server's own file, and a restart", "the binlog is off")
		return
	}
	if i.BinlogEngine != "" {
		c.fatal("take binlog_storage_engine out of the server's own file, and restart it; its binlog begins anew then",
			"the binlog is kept in %s and not in files, by whose names and offsets it is followed", i.BinlogEngine)
	}
	if i.BinlogFormat != "ROW" {
		c.fatal(c.set("binlog_format", "'ROW'"), "binlog_format is %s, the rows themselves are not logged; sessions that are open keep the old value", i.BinlogFormat)
	}
}

func (c *checker) grants() {
	need := func(privilege, what string) {
		c.fatal(fmt.Sprintf("GRANT %s ON *.* TO %s;", privilege, c.info.Account), "%s lacks %s, to %s", c.info.Account, privilege, what)
	}
	g := c.info.Grants
	if !g.Has(replicationSlave) {
		need(replicationSlave, "read the binlog")
	}
	if !g.Has(replicationClient) {
		need(replicationClient, "ask where the binlog ends")
	}
	if !g.HasSomewhere(PrivilegeSelect) {
		need(PrivilegeSelect, "see the definitions of the tables")
	}
}

// shortRetention is how long an outage may last at least before binlog files
// that were not read are gone.
const shortRetention = 24 * time.Hour

func (c *checker) advice() {
	i := c.info
	if i.RowImage != "FULL" && i.RowImage != "FULL_NODUP" && i.RowImage != "" {
		c.warn(c.set("binlog_row_image", "'FULL'"), "binlog_row_image is %s: a column that no image holds prints the placeholder or null, and stops the connector where it can hold neither", i.RowImage)
	}
	if i.RowMetadata != "FULL" && i.RowMetadata != "" {
		c.warn(c.set("binlog_row_metadata", "'FULL'"), "binlog_row_metadata is %s: the binlog does not name the columns itself", i.RowMetadata)
	}
	if i.Flavor == event.MySQL && i.LogBin && i.GTIDMode != "ON" {
		c.warn("https://dev.mysql.com/doc/refman/en/replication-mode-change-online-enable-gtids.html", "gtid_mode is %q: the position holds on this server only", i.GTIDMode)
	}
	c.retention()
	if (c.cfg.Queries || c.cfg.Comments) && !i.LogsQueries {
		variable := "binlog_rows_query_log_events"
		if i.Flavor == event.MariaDB {
			variable = "binlog_annotate_row_events"
		}
		if c.cfg.Queries {
			c.warn(c.set(variable, "ON"), "include.query is on, but the server does not log statements")
		}
		if c.cfg.Comments {
			c.warn(c.set(variable, "ON"), "cdcd.context.headers is set, but the server does not log statements")
		}
	}
}
