// Package rowimage copies, measures and identifies the rows that a repair by key keeps in memory.
package rowimage
