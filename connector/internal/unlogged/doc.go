// Package unlogged finds the outputs whose rows a DDL statement changes, removes or adds without row
// events. It never reads rows, so it reports damage if some valid row would be affected. Any other
// statement leaves the outputs of its tables unverified, unless it is on a short list of harmless DDL.
package unlogged
