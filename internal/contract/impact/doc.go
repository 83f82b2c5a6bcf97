// Package impact predicts the effects of a migration on connectors and their consumers.
//
// [Check] applies each statement to table definitions in memory, and compares the records before
// and after it. It uses no network. Whether a connector stops is decided by the connector's own
// encoder, transforms and contract check; only the schema registry is simulated.
package impact
