// Package stdout prints records as JSON lines or as human-readable text. It is the sink for
// cdcd tail.
package stdout
