// Package largevalue defines the headers and object names of values that are too large for
// their topic. The connector writes them, and garbage collection reads them.
package largevalue
