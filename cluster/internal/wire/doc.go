// Package wire connects the nodes of a cluster through one TCP port.
//
// A connection starts with a mutual TLS handshake, if TLS is configured, and a preamble that
// names the cluster, both nodes and a [Purpose]. Each purpose has its own listener.
// Certificates are reloaded when their files change.
package wire
