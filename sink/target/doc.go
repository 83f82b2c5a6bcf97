// Package target defines what a connector requires of the system that it writes to.
//
// The daemon chooses a [Target] for each connector, and each run of the connector (a session)
// opens one [Sink] on it. A sink delivers at least once, or exactly once if it is
// [Transactional]. Every sink must pass the suite in internal/test/env/sinktest.
package target
