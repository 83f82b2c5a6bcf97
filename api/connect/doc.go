// Package connect implements the Kafka Connect REST API, with the same paths, methods, status
// codes and bodies. docs/reference/rest.md lists the differences, and docs/openapi.yaml
// describes every route.
//
// A [Router] selects the handler, and rejects invalid requests in the same order as Kafka
// Connect. Handlers call a [Worker], which represents the whole cluster on every node: reads
// return the leader's state, and changes are committed to raft before the call returns.
//
//	router.go       paths, methods and media types
//	response.go     responses and errors
//	body.go         request bodies
//	connectors.go   list, show, create, update and delete
//	state.go        status, pause, resume, stop, restart, tasks, topics
//	validate.go     configuration errors
//	plugins.go      plugin classes and their properties
//	definitions.go  definitions that depend on the configuration
//	offsets.go      offsets in Debezium's format
//	loggers.go      log levels
//	process.go      version and health
//
// Passwords are masked for callers without the administer role.
package connect
