package status

import (
	"time"

	"cdcd/internal/problem"
)

// Health is the condition of a connector or a link.
type Health string

// The conditions, from the most urgent to the least.
const (
	Failing  Health = "failing"  // no progress, because of an error
	Warning  Health = "warning"  // needs attention
	Unknown  Health = "unknown"  // not checked, or not recently
	Inactive Health = "inactive" // paused or stopped by a user
	Healthy  Health = "healthy"
)

// ByUrgency returns all conditions, the most urgent first.
func ByUrgency() []Health { return []Health{Failing, Warning, Unknown, Inactive, Healthy} }

// LeaderUnreachable starts [Overview.Stale] if the node cannot reach a leader.
const LeaderUnreachable = "cannot reach the cluster's leader"

// Overview is the status of a cluster.
type Overview struct {
	Cluster    string
	Node       string    // the node that was queried
	Time       time.Time // when the data was read
	Stale      string    // why the data may be outdated, or ""
	Nodes      []Node
	Connectors []Summary // the most urgent first, then by name
}

// Node is a member of the cluster.
type Node struct {
	ID, Address, Release string
	Health               Health
	State                string // leader, follower, drained, down or unknown
	Connectors           int
	Problems             []string                // such as a rejected connector file
	Codes                map[string]problem.Code // by problem
}

// Summary is a connector's entry in the overview. A nil figure is unknown.
type Summary struct {
	Name, Node string
	Health     Health
	// State is running, snapshot, starting, retrying, failed, paused, stopped, unassigned or
	// unknown.
	State   string
	Target  string         // the requested state: running, paused or stopped
	Problem string         // the complete error or warning that explains Health, or ""
	Cause   problem.Report // describes Problem

	LagSeconds    *float64 // how far the target is behind the database
	RowsPerSecond *float64
	// SecondsUntilLoss is the time until the server may purge binlog that is needed and not
	// archived. It is +Inf if the server never does.
	SecondsUntilLoss *float64
	SnapshotPercent  *int // nil unless a snapshot is running
}
