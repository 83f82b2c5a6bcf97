// Package contracttest compares the predictions of "cdcd contract check" with a running connector.
//
// Each random migration runs on a real server, with rows written after every statement. The checker
// receives only a schema dump and the statements. It must predict the statement at which the
// connector stops, and every change to a topic's schema. Published values must equal those of SELECT.
//
// CDCD_TEST_ALL=1 runs 2,000 migrations. A failure prints the CDCD_SEED that runs its migration first.
package contracttest
