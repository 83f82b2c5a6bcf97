// Package memorytest measures the memory of the cdcd binary while it publishes large rows.
// CDCD_TEST_ALL=1 enables the full matrix.
package memorytest
