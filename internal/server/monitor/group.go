package monitor

import (
	"context"
	"database/sql"
	"fmt"
	"strconv"

	"cdcd/source"
)

// Member is the state of a server in Group Replication or a Galera cluster.
type Member struct {
	// Fault is the reason why the server does not receive the group's changes, or "".
	Fault string
	// Queued is the number of received transactions that are not applied yet; negative if unknown.
	Queued int
}

// MemberFault returns Member.Fault, or "" if the server is not known to be in a group.
func (s *Status) MemberFault() string {
	if s.Member == nil {
		return ""
	}
	return s.Member.Fault
}

// The plugin alone does not make a server a member.
func (c *checker) usesGroupReplication() bool {
	return c.variables["group_replication_group_name"] != ""
}

// groupQuery returns, for each member, whether it is this server, its state and its queue.
const groupQuery = "SELECT m.MEMBER_ID = @@GLOBAL.server_uuid, m.MEMBER_STATE, %s FROM performance_schema.replication_group_members m " +
	"LEFT JOIN performance_schema.replication_group_member_stats s USING (MEMBER_ID)"

// checkMember reports a member that does not receive the changes of its group. SHOW REPLICA STATUS
// omits groups, and such a member still accepts a binlog dump.
func (c *checker) checkMember(ctx context.Context) error {
	var fix string
	switch {
	case c.info.Galera:
		rows, err := c.server.Query(ctx, "SHOW GLOBAL STATUS WHERE Variable_name IN "+
			"('wsrep_ready', 'wsrep_cluster_status', 'wsrep_local_state', 'wsrep_local_state_comment', 'wsrep_local_recv_queue')")
		if err != nil {
			return err
		}
		c.status.Member, fix = parseGaleraNode(rows), "reconnect the node to the cluster's primary component; its error log shows the cause"
	case c.usesGroupReplication():
		c.status.HasGroup = true
		queue := "NULL"
		if c.info.Release.AtLeast(8, 0, 2) {
			queue = "s.COUNT_TRANSACTIONS_REMOTE_IN_APPLIER_QUEUE"
		}
		rows, err := c.server.Query(ctx, fmt.Sprintf(groupQuery, queue))
		if source.IsDenied(err) {
			const grant = "GRANT SELECT ON performance_schema.replication_group_%s TO %s;"
			c.addProblem("server.check-failed", "privilege group", "cannot check replication in the server's group without the SELECT privilege, so a member that has left would look like an idle server").
				withFix(fmt.Sprintf(grant+" "+grant, "members", c.info.Account, "member_stats", c.info.Account))
			return nil
		}
		if err != nil {
			return err
		}
		c.status.Member = parseGroupMember(rows)
		fix = "restore the member's network, or run START GROUP_REPLICATION (on a former member, remove group_replication_group_name)"
	}
	if fault := c.status.MemberFault(); fault != "" {
		c.addProblem("replication.detached", "member "+fault, "the server does not receive the changes of its group: %s, so changes made on other members are not published", fault).
			withFix(fix).markBlocking()
	}
	return nil
}

// parseGroupMember parses the result of groupQuery. A member in a minority still reports itself as
// ONLINE.
func parseGroupMember(rows [][]sql.NullString) *Member {
	m, state, reachable := &Member{Queued: -1}, "OFFLINE", 0 // a server that never joined may have no row
	for _, row := range rows {
		if row[0].String == "1" {
			state, m.Queued = row[1].String, parseCount(row[2].String)
		}
		if row[1].String != "UNREACHABLE" {
			reachable++
		}
	}
	switch {
	case state != "ONLINE":
		m.Fault = "its Group Replication state is " + state
	case 2*reachable <= len(rows):
		m.Fault = fmt.Sprintf("it reaches only %d of %d members, which is not a majority", reachable, len(rows))
	}
	return m
}

// parseGaleraNode parses the wsrep status variables. It returns nil if no provider is loaded.
func parseGaleraNode(rows [][]sql.NullString) *Member {
	const donor, synced = "2", "4" // a backup also makes a node a donor
	status := map[string]string{}
	for _, row := range rows {
		status[row[0].String] = row[1].String
	}
	state, loaded := status["wsrep_local_state"]
	m := &Member{Queued: parseCount(status["wsrep_local_recv_queue"])}
	switch {
	case !loaded:
		return nil
	case status["wsrep_cluster_status"] != "Primary":
		m.Fault = "wsrep_cluster_status is " + status["wsrep_cluster_status"]
	case state != donor && state != synced:
		m.Fault = "wsrep_local_state_comment is " + status["wsrep_local_state_comment"]
	case status["wsrep_ready"] != "ON":
		m.Fault = "wsrep_ready is " + status["wsrep_ready"]
	}
	return m
}

func parseCount(text string) int {
	if n, err := strconv.Atoi(text); err == nil {
		return n
	}
	return -1
}
