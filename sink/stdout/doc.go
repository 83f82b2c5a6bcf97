// Package stdout prints records, as JSON lines or for people. It is the sink of cdcd tail.
package stdout
