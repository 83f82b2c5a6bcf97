package mysqlsim

import (
	"cmp"
	"maps"
	"net"
	"slices"
	"strings"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// replicaColumns holds MySQL's names for the columns of SHOW REPLICA STATUS that both flavors have.
const replicaColumns = `Replica_IO_State Source_Host Source_User Source_Port Connect_Retry Source_Log_File
	Read_Source_Log_Pos Relay_Log_File Relay_Log_Pos Relay_Source_Log_File Replica_IO_Running Replica_SQL_Running
	Replicate_Do_DB Replicate_Ignore_DB Replicate_Do_Table Replicate_Ignore_Table Replicate_Wild_Do_Table
	Replicate_Wild_Ignore_Table Last_Errno Last_Error Skip_Counter Exec_Source_Log_Pos Relay_Log_Space Until_Condition
	Until_Log_File Until_Log_Pos Source_SSL_Allowed Source_SSL_CA_File Source_SSL_CA_Path Source_SSL_Cert
	Source_SSL_Cipher Source_SSL_Key Seconds_Behind_Source Source_SSL_Verify_Server_Cert Last_IO_Errno Last_IO_Error
	Last_SQL_Errno Last_SQL_Error Replicate_Ignore_Server_Ids Source_Server_Id SQL_Delay Replicate_Rewrite_DB`

// replicaStatus implements SHOW REPLICA STATUS. Columns that are not simulated are empty.
func (s *Server) replicaStatus(allConnections bool) result {
	columns := catalog.Choose(s.dialect, replicaColumns+" Channel_Name", replicaColumns)
	if allConnections {
		columns = "Connection_name Replica_SQL_State " + replicaColumns
	}
	r := newResult(columns)
	if s.replica != nil {
		status, row := s.replica.status(), make([]any, len(r.columns))
		for i, name := range r.columns {
			row[i] = cmp.Or(status[name], "")
		}
		r.add(row...)
	}
	if s.dialect.MariaDB {
		r.columns = strings.Fields(strings.ReplaceAll(strings.ReplaceAll(columns, "Replica_", "Slave_"), "Source", "Master"))
	}
	return r
}

func (r *replica) status() map[string]any {
	const codeCannotConnect, codeFatalDumpError = 2003, 13114
	host, port, _ := net.SplitHostPort(r.source.listener.Addr().String())
	status := map[string]any{
		"Source_Host": host, "Source_Port": port, "Source_User": "root", "Source_Server_Id": r.source.config.ServerID,
		"Replica_IO_Running": "Yes", "Replica_SQL_Running": "Yes", "Seconds_Behind_Source": r.lag(),
		"Last_Errno": 0, "Last_IO_Errno": 0, "Last_SQL_Errno": 0, "SQL_Delay": 0,
	}
	if code := int(sqlerr.Code(r.receiveErr)); code != 0 {
		status["Replica_IO_Running"], status["Last_IO_Error"] = "No", r.receiveErr.Error()
		status["Last_IO_Errno"] = catalog.Choose(r.source.dialect, codeFatalDumpError, code)
	} else if r.receiveErr != nil {
		status["Replica_IO_Running"], status["Last_IO_Errno"] = "Connecting", codeCannotConnect
	}
	if !r.isApplying() {
		status["Replica_SQL_Running"] = "No"
	}
	if r.applyErr != nil {
		for _, prefix := range []string{"Last_", "Last_SQL_"} {
			status[prefix+"Errno"], status[prefix+"Error"] = int(sqlerr.Code(r.applyErr)), r.applyErr.Error()
		}
	}
	return status
}

func (r *replica) lag() catalog.Value {
	switch {
	case !r.isApplying():
	case len(r.relayLog) > 0:
		return catalog.Int(secondsSince(r.relayLog[0].Started))
	case r.receiveErr == nil:
		return catalog.Int(0)
	}
	return catalog.Value{}
}

// listReplicas returns the latest registration of each server ID.
func (s *Server) listReplicas() result {
	r := newResult(catalog.Choose(s.dialect, "Server_Id Host Port Source_Id Replica_UUID", "Server_id Host Port Master_id"))
	for _, id := range slices.Sorted(maps.Keys(s.sessions)) {
		if row := s.sessions[id].registration; row != nil {
			r.rows = append(slices.DeleteFunc(r.rows, func(old catalog.Row) bool { return old[0] == row[0] }), row[:len(r.columns)])
		}
	}
	return r
}
