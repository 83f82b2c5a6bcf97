package mysqlsim

import (
	"fmt"
	"math"
	"net"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
)

// variable is a system variable.
type variable struct {
	value    catalog.Value
	compute  func() string // replaces value if it is set
	boolean  bool          // SHOW prints ON or OFF
	settable bool          // a session may change it
	absent   bool          // the real server of this flavor does not have it
}

func (v variable) get() catalog.Value {
	if v.compute != nil {
		return catalog.Text(v.compute())
	}
	return v.value
}

func (s *Server) defineVariables() {
	s.variables = make(map[string]variable, 100)
	s.defineCommonVariables()
	s.defineMySQLVariables()
	s.defineMariaDBVariables()
	s.define(variable{absent: true}, map[string]any{ // from plugins, forks and later releases
		"aurora_version": nil, "azure_server_name": nil, "aad_auth_only": nil, "binlog_storage_engine": nil,
		"group_replication_group_name": nil, "max_binlog_total_size": nil, "binlog_space_limit": nil,
	})
}

// define adds variables with the properties of a template.
func (s *Server) define(template variable, values map[string]any) {
	for name, value := range values {
		v := template
		switch value := value.(type) {
		case bool:
			v.value, v.boolean = catalog.Bool(value), true
		case func() string:
			v.compute = value
		default:
			v.value = catalog.NewRow(value)[0]
		}
		s.variables[name] = v
	}
}

func (s *Server) defineCommonVariables() {
	d := s.dialect
	_, port, _ := net.SplitHostPort(s.listener.Addr().String())
	metadata := catalog.Choose(d, "MINIMAL", "NO_LOG")
	if s.config.FullMetadata {
		metadata = "FULL"
	}
	s.define(variable{}, map[string]any{
		"version": d.Version(), "server_id": s.config.ServerID, "hostname": fmt.Sprint("server", s.config.ServerID), "port": port,
		"basedir": "/usr/", "system_time_zone": "UTC", "lower_case_table_names": 0, "default_storage_engine": "InnoDB",
		"character_set_server": d.Charset("").Name, "collation_server": d.Charset("").Collation, "character_set_client": "utf8mb4",
		"log_bin": true, "log_slave_updates": true, "binlog_checksum": "CRC32", "binlog_row_metadata": metadata,
		"binlog_expire_logs_seconds": catalog.Choose(d, 2592000, 0), "max_allowed_packet": catalog.Choose(d, 64<<20, 16<<20),
		"read_only": false, "innodb_read_only": false, "autocommit": true, "completion_type": 0,
		"sql_select_limit": math.MaxInt64, "sql_big_selects": true, "sql_buffer_result": false, "sql_safe_updates": false, "sql_quote_show_create": true,
	})
	s.define(variable{settable: true}, map[string]any{
		"binlog_format": "ROW", "binlog_row_image": "FULL", "sql_log_bin": true, "foreign_key_checks": true,
		"lock_wait_timeout": catalog.Choose(d, 31536000, 86400), "innodb_lock_wait_timeout": 50,
		// These have no effect.
		"sql_mode": "STRICT_TRANS_TABLES", "time_zone": "SYSTEM", "optimizer_switch": "", "max_sort_length": 1024,
		"wait_timeout": 28800, "net_write_timeout": 60, "net_read_timeout": 30,
	})
}

func (s *Server) defineMySQLVariables() {
	s.define(variable{absent: s.dialect.MariaDB, settable: true}, map[string]any{"max_execution_time": 0}) // no effect
	s.define(variable{absent: s.dialect.MariaDB}, map[string]any{
		"server_uuid": eventlog.ServerUUID(s.config.ServerID).String(), "gtid_mode": formatSwitch(s.config.GTIDs),
		"log_replica_updates": true, "binlog_rows_query_log_events": true, "binlog_expire_logs_auto_purge": true, "partial_revokes": false,
		"super_read_only": false, "innodb_native_foreign_keys": !s.config.LogsCascades,
		"show_gipk_in_create_table_and_information_schema": true, "show_create_table_verbosity": false,
		"information_schema_stats_expiry": 0, // the statistics are never cached

		"gtid_executed": func() string { return s.executedGTIDs().String() },
		"gtid_purged":   func() string { return s.log.Purged().String() },
		"gtid_owned":    s.ownedGTIDs,
	})
}

func (s *Server) defineMariaDBVariables() {
	s.define(variable{absent: !s.dialect.MariaDB, settable: true}, map[string]any{"max_statement_time": 0}) // no effect
	s.define(variable{absent: !s.dialect.MariaDB}, map[string]any{
		"gtid_domain_id": 0, "gtid_strict_mode": false, "wsrep_on": false, "wsrep_gtid_mode": false, "wsrep_gtid_domain_id": 0,
		"binlog_annotate_row_events": true, "expire_logs_days": "0.000000", "secure_timestamp": "NO",
		"system_versioning_asof":   "DEFAULT",
		"idle_transaction_timeout": 0, "idle_readonly_transaction_timeout": 0, "idle_write_transaction_timeout": 0,

		"gtid_binlog_pos":   func() string { return s.log.State().List.Last().String() },
		"gtid_binlog_state": func() string { return s.log.State().List.String() },
		"gtid_slave_pos":    func() string { return s.lastApplied.String() },
	})
}

func formatSwitch(on bool) string {
	if on {
		return "ON"
	}
	return "OFF"
}
