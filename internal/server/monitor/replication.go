package monitor

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/server/hosting"
	"cdcd/source"
)

// maxReplicaLag is the threshold for reporting replication lag as a problem. A configured
// replication delay does not count as lag.
const maxReplicaLag = time.Minute

// Channel is the state of one replication channel.
type Channel struct {
	Name    string // "" for the default channel
	IO, SQL Thread
	Lag     time.Duration // lag including Delay; negative if unknown
	Delay   time.Duration // the configured replication delay

	filters filters
}

// Thread is the state of a channel's receiver (I/O) or applier (SQL) thread.
type Thread struct {
	Running    bool
	Connecting bool
	// ErrorCode is the code of the last error. The error message is never read, because it may
	// contain row values.
	ErrorCode int
}

// Running reports whether both the I/O thread and the SQL thread are running.
func (c Channel) Running() bool { return c.IO.Running && c.SQL.Running }

// String names the channel in a message.
func (c Channel) String() string {
	if c.Name == "" {
		return "the default channel"
	}
	return "channel " + strconv.Quote(c.Name)
}

// parseChannel parses a row of SHOW REPLICA STATUS. It accepts both the old and the new names
// of the columns that MySQL 8.0.22 renamed.
func parseChannel(row map[string]sql.NullString) Channel {
	text := func(columns ...string) string {
		for _, column := range columns {
			if value, ok := row[column]; ok {
				return value.String
			}
		}
		return ""
	}
	number := func(fallback int, columns ...string) int {
		if n, err := strconv.Atoi(text(columns...)); err == nil {
			return n
		}
		return fallback
	}
	thread := func(kind string) Thread {
		state := text("Replica_"+kind+"_Running", "Slave_"+kind+"_Running")
		return Thread{Running: state == "Yes", Connecting: state != "Yes" && state != "No", ErrorCode: number(0, "Last_"+kind+"_Errno")}
	}
	return Channel{
		Name: text("Channel_Name", "Connection_name"), IO: thread("IO"), SQL: thread("SQL"),
		Lag:   time.Duration(number(-1, "Seconds_Behind_Source", "Seconds_Behind_Master")) * time.Second,
		Delay: time.Duration(number(0, "SQL_Delay")) * time.Second,
		filters: filters{
			doDB: nameList(text("Replicate_Do_DB")), ignoreDB: nameList(text("Replicate_Ignore_DB")),
			doTable: nameList(text("Replicate_Do_Table")), ignoreTable: nameList(text("Replicate_Ignore_Table")),
			wildDo: nameList(text("Replicate_Wild_Do_Table")), wildIgnore: nameList(text("Replicate_Wild_Ignore_Table")),
			rewrite: text("Replicate_Rewrite_DB"),
		},
	}
}

// statusStatement returns the statement that lists all replication channels.
func statusStatement(info source.ServerInfo) string {
	switch {
	case info.Flavor == event.MariaDB:
		return "SHOW ALL SLAVES STATUS"
	case info.Release.AtLeast(8, 0, 22):
		return "SHOW REPLICA STATUS"
	}
	return "SHOW SLAVE STATUS"
}

// checkReplication reads the replication channels and reports the problems that keep changes
// from reaching the binlog.
func (c *checker) checkReplication(ctx context.Context) error {
	if err := c.checkMember(ctx); err != nil {
		return err
	}
	rows, err := c.server.queryNamed(ctx, statusStatement(c.info))
	if source.HasCode(err, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR) {
		return c.checkWithoutPrivilege(ctx)
	}
	if err != nil {
		return err
	}
	for _, row := range rows {
		channel := parseChannel(row)
		c.status.Channels = append(c.status.Channels, channel)
		c.checkChannel(channel)
	}
	if len(rows) == 0 && c.status.ReadOnly && !c.info.Galera && !c.usesGroupReplication() {
		c.addProblem("replication.no-channel", "no channel", "the server is read-only and has no replication channel, so it receives no changes").
			withFix("configure replication, or point database.hostname to another server")
	}
	if err := c.checkFilters(ctx); err != nil {
		return err
	}
	c.status.ReplicationChecked = true
	return nil
}

func (c *checker) checkChannel(channel Channel) {
	io, applier := channel.IO.describeState("I/O"), channel.SQL.describeState("SQL")
	switch {
	case !channel.Running():
		reason := io + applier
		if io != "" && applier != "" {
			reason = io + " and " + applier
		}
		host := c.info.Host()
		fix := "run " + host.StartReplica()
		if host.Service == hosting.SelfManaged {
			fix += " (if the server is no longer a replica, run RESET REPLICA ALL)"
		}
		if channel.IO.Connecting || channel.IO.ErrorCode != 0 || channel.SQL.ErrorCode != 0 {
			fix = "correct the error that " + statusStatement(c.info) + " shows, then " + host.StartReplica()
		}
		c.addProblem("replication.stopped", "stopped "+channel.Name+reason, "replication is not running on %s: %s, so changes made on the source are not published", channel, reason).
			withFix(fix).markBlocking()
	case channel.Lag > channel.Delay+maxReplicaLag:
		c.addProblem("replication.lag", "lag "+channel.Name, "replication lags on %s: the replica is %v behind its source, and changes are published that much later", channel, channel.Lag).
			withFix("check the replica's load, and look for locks that block its SQL thread").markBlocking()
	}
	if channel.Delay > 0 {
		c.addProblem("replication.delay", "delay "+channel.Name, "replication has a configured delay of %v on %s; changes are published that much later", channel.Delay, channel)
	}
}

// describeState describes a thread that is not running. It returns "" for a running thread.
func (t Thread) describeState(name string) string {
	state := "stopped"
	switch {
	case t.Running:
		return ""
	case t.Connecting:
		state = "not connected to the source"
	}
	if t.ErrorCode != 0 {
		state += fmt.Sprintf(" (error %d)", t.ErrorCode)
	}
	return fmt.Sprintf("the %s thread is %s", name, state)
}

// checkWithoutPrivilege warns that the account lacks the privilege to read the replication
// status. On MariaDB, it warns only if the server appears to be a replica, because the account
// does not need this privilege on a primary.
func (c *checker) checkWithoutPrivilege(ctx context.Context) error {
	privilege := "REPLICATION CLIENT"
	if c.info.Flavor == event.MariaDB {
		rows, err := c.server.Query(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN ('Slaves_running', 'Slave_heartbeat_period')")
		if err != nil {
			return err
		}
		replicates := c.status.ReadOnly || c.variables["gtid_slave_pos"] != ""
		for _, row := range rows {
			replicates = replicates || (len(row) > 1 && strings.Trim(row[1].String, "0.") != "")
		}
		if !replicates {
			c.status.ReplicationChecked = true
			return nil
		}
		privilege = "SLAVE MONITOR"
		if !c.info.Release.AtLeast(10, 5, 9) {
			privilege = "REPLICATION SLAVE ADMIN"
		}
	}
	c.addProblem("server.check-failed", "privilege", "cannot check replication without the %s privilege, so a stopped replica would look like an idle server", privilege).
		withFix(fmt.Sprintf("GRANT %s ON *.* TO %s;", privilege, c.info.Account))
	return nil
}
