// Package hidetest checks that the real binary never publishes hidden data, whatever happens to
// the names of its columns and tables. Each hidden value contains a marker, for which the tests
// search all topics, large values and logs.
//
// CDCD_SEED repeats a generated sequence, and CDCD_HIDE_CYCLES sets its length. CDCD_HIDE_BINARY
// runs it with another binary, such as that of release 0.4, which must fail.
package hidetest
