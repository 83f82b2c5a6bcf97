package source

import (
	"context"

	"cdcd/event"
	"cdcd/internal/base/mysqlpacket"
)

// Replica is a replica that has registered with the server.
type Replica struct {
	ID   uint32
	Host string
}

// InspectReplicas sets i.Replicas to the registered replicas. If the server rejects the query,
// the list stays empty.
//
// Connector startup skips this check. The server may still list the connector's previous
// connection, which would look like a server ID conflict.
func InspectReplicas(ctx context.Context, s Querier, i *ServerInfo) error {
	query := "SHOW SLAVE HOSTS"
	if i.Flavor == event.MySQL && i.Release.AtLeast(8, 0, 22) {
		query = "SHOW REPLICAS"
	}
	rows, err := s.Query(ctx, query)
	if mysqlpacket.IsRejection(err) {
		return nil
	}
	for _, row := range rows {
		if len(row) > 1 {
			i.Replicas = append(i.Replicas, Replica{uint32(parseNumber(row[0].String)), row[1].String})
		}
	}
	return err
}

// freeID returns the next server ID after id that neither the server nor a known replica uses.
func (i ServerInfo) freeID(id uint32) uint32 {
	taken := map[uint32]bool{0: true, i.ReplicaID: true, id: true}
	for _, r := range i.Replicas {
		taken[r.ID] = true
	}
	for taken[id] {
		id++
	}
	return id
}

// InspectReplication sets i.Replicates if the server applies replicated changes without logging
// them. If the server rejects the query, it is assumed not to replicate. This is separate from
// [Server.Inspect] because the query may wait for a lock.
func InspectReplication(ctx context.Context, s Querier, i *ServerInfo) error {
	if i.LogsReplicated {
		return nil
	}
	if i.Galera {
		i.Replicates = true
		return nil
	}
	// On MariaDB, SHOW SLAVE STATUS requires SLAVE MONITOR, so use a status variable.
	query, column, isRunning := "SHOW GLOBAL STATUS LIKE 'Slaves_running'", 1, func(value string) bool { return parseNumber(value) > 0 }
	if i.Flavor == event.MySQL {
		query, column, isRunning = "SHOW SLAVE STATUS", 11, func(value string) bool { return value == "Yes" } // column 11 is Slave_SQL_Running
		if i.Release.AtLeast(8, 0, 22) {
			query = "SHOW REPLICA STATUS"
		}
	}
	rows, err := s.Query(ctx, query)
	if mysqlpacket.IsRejection(err) {
		return nil
	}
	for _, row := range rows {
		i.Replicates = i.Replicates || (len(row) > column && isRunning(row[column].String))
	}
	return err
}
