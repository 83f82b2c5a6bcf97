// Package wire implements the server side of the MySQL text protocol, without passwords or
// prepared statements. Its buffers start small, because a simulation opens many connections.
package wire
