// Package failover chooses a connector's server if database.hostname lists several.
//
// A session uses one server for all of its connections. [Selector.Choose] finds a candidate for
// the durable state, and [Selector.Watch] returns when the connector should leave that server.
// The next session then resumes by GTID, as after any other change of server.
// [Selector.CheckStandbys] reports in advance whether another server could take over.
package failover
