// Package progress compares what a connector has read with what its sink has committed, for the
// commit lag metric and for the detection of crash loops.
package progress
