// Package server inspects the servers among which a connector and its archiver choose, so that both
// apply the same rules.
//
// A [Server] holds the facts for position.Continue, and knows whether the binlog has all captured
// tables. A [Watch] detects that the chosen server has stalled or left its group. Package failover has
// the connector's policy, and package monitor reports problems to the operator.
package server
