// Package repair defines the barrier and repair requests that cdcd verify sends to a running
// connector, and their responses. Package connector/incremental executes them. It also has the rules
// by which both sides recognize an output that cannot be verified.
package repair
