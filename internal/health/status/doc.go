// Package status defines what a node reports about itself and its cluster: the response of GET
// /status, and the data of the status page and of cdcd status --watch.
//
// No type contains secrets or row values. Names and errors are untrusted text.
package status
