// Package unlogged finds the outputs whose rows a DDL statement changes, removes or adds without row
// events. It never reads rows, so it reports a statement if some valid row would be affected.
package unlogged
