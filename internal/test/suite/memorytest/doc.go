// Package memorytest measures the memory of the cdcd binary while it publishes large rows, and
// during a Pulsar outage. CDCD_TEST_ALL=1 enables the full matrix and the outage.
package memorytest
