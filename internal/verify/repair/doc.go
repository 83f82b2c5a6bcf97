// Package repair defines the barrier and repair requests that cdcd verify sends to a running
// connector, and their responses. Package connector/incremental executes them.
package repair
