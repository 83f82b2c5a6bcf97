// Package membership defines the changes of cdcd cluster. The command sends them to the cluster
// port, or a node does so for a command with --node.
package membership
