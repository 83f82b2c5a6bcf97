package hosting

import (
	"fmt"
	"strings"
)

// Service identifies who operates a server.
type Service int

// The recognized services.
const (
	SelfManaged Service = iota
	RDS
	Aurora
	Azure
	CloudSQL
)

// Detect returns the service that the global variables reveal. Their names are in lower case.
func Detect(variables map[string]string) Service {
	switch version := variables["version"]; {
	case variables["aurora_version"] != "":
		return Aurora
	case strings.HasPrefix(variables["basedir"], "/rdsdbbin/"):
		return RDS
	case variables["azure_server_name"] != "", variables["aad_auth_only"] != "", strings.Contains(version, "-azure"):
		return Azure
	case strings.Contains(version, "-google"):
		return CloudSQL
	}
	return SelfManaged
}

// Host describes where a server runs. Its methods return instructions for an operator.
type Host struct {
	Service Service
	MySQL8  bool // the server is MySQL 8.0 or later
	// PartialRevokes is true if database names in a GRANT have no wildcards (partial_revokes).
	PartialRevokes bool
}

// Set returns how to change a dynamic variable permanently. The value is an SQL literal.
func (h Host) Set(variable, value string) string {
	setting := variable + "=" + strings.Trim(value, "'")
	switch {
	case h.Service == Aurora && variable == "binlog_format": // a static parameter there
		return h.Configure("set " + setting)
	case h.Service == CloudSQL: // it rejects values in upper case
		return "set " + strings.ToLower(setting) + " in " + h.settings()
	case h.Service != SelfManaged:
		return "set " + setting + " in " + h.settings()
	case h.MySQL8:
		return fmt.Sprintf("SET PERSIST %s = %s;", variable, value)
	}
	return fmt.Sprintf("SET GLOBAL %s = %s; -- and %s in %s", variable, value, setting, h.settings())
}

// Configure returns how to make a change that requires a restart.
func (h Host) Configure(change string) string {
	return change + " in " + h.settings() + ", and restart the server"
}

func (h Host) settings() string {
	return [...]string{
		SelfManaged: "the server's option file",
		RDS:         "the parameter group",
		Aurora:      "the cluster parameter group",
		Azure:       "the server parameters",
		CloudSQL:    "the database flags",
	}[h.Service]
}

// EnableBinlog returns how to enable the binlog of a server with the given binlog_format.
func (h Host) EnableBinlog(format string) string {
	settings := "log_bin=binlog"
	if format != "ROW" {
		settings += ", binlog_format=ROW"
	}
	return [...]string{
		SelfManaged: h.Configure("set " + settings + " and server_id=1"),
		RDS:         "enable automated backups on this instance, with a retention period of at least one day",
		Aurora:      "use the writer endpoint; if this is the writer, " + h.Set("binlog_format", "ROW"),
		Azure:       "connect to the primary server, whose binlog is always on",
		CloudSQL:    "run gcloud sql instances patch INSTANCE --enable-bin-log, which restarts the server; a primary also needs automated backups",
	}[h.Service]
}

// EnableGTIDs returns how to set MySQL's gtid_mode to ON.
func (h Host) EnableGTIDs() string {
	const steps = "in %s, set enforce_gtid_consistency=WARN, and ON if the log shows no violation; " +
		"then set %s=OFF_PERMISSIVE, ON_PERMISSIVE, and ON once all replicas, connectors and archives have caught up"
	if h.Service == RDS || h.Service == Aurora {
		return fmt.Sprintf(steps, h.settings(), "gtid-mode") + "; restart the server after each step"
	}
	if h.Service == Azure {
		return fmt.Sprintf(steps, h.settings(), "gtid_mode")
	}
	return "https://dev.mysql.com/doc/refman/en/replication-mode-change-online-enable-gtids.html (let connectors and archives catch up before the last step)"
}

// RetainBinlog returns how to keep binlog files for three days.
func (h Host) RetainBinlog() string {
	switch {
	case h.Service == RDS, h.Service == Aurora:
		return "CALL mysql.rds_set_configuration('binlog retention hours', 72);"
	case h.Service == Azure:
		return h.Set("binlog_expire_logs_seconds", "259200") + ", and disable accelerated logs, which ignore it"
	case h.Service == CloudSQL && !h.MySQL8:
		return h.Set("expire_logs_days", "3")
	}
	return h.Set("binlog_expire_logs_seconds", "259200")
}

// StartReplica returns the command that resumes replication.
func (h Host) StartReplica() string {
	return [...]string{
		SelfManaged: "START REPLICA",
		RDS:         "CALL mysql.rds_start_replication",
		Aurora:      "CALL mysql.rds_start_replication",
		Azure:       "CALL mysql.az_replication_start (data-in replication only)",
		CloudSQL:    "gcloud sql instances patch INSTANCE --enable-database-replication",
	}[h.Service]
}
