// Package target defines what a connector requires of the system that it writes to. Packages
// kafka and stdout implement it.
package target
