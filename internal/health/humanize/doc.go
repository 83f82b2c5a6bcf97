// Package humanize formats numbers, durations and a cluster's health for the command line and the
// status page.
package humanize
