// Package edit implements cdcd offsets and cdcd schema. The command calls it directly, or a node
// calls it for a command with --node. Its types are the JSON of both the commands and the routes.
package edit
