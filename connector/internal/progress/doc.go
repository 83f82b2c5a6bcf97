// Package progress compares a connector's read and committed positions, to measure the commit lag
// and to detect crash loops.
package progress
