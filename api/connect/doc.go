// Package connect is Kafka Connect's REST interface, as scripts, operators and user
// interfaces know it: the same paths, methods, codes and forms. docs/reference/rest.md says where it
// differs, docs/openapi.yaml has every path.
//
// A [Router] finds what answers a request, and refuses others in Kafka Connect's order. What
// is behind it asks a [Worker], which is the whole cluster on whatever node it is asked:
// what it answers is what the leader knows, and what it was told to change is in raft when
// it returns.
//
//	router.go      path, method, types of bodies
//	answer.go      answers and errors
//	body.go        the JSON that is sent
//	connectors.go  list, show, create, change and delete
//	state.go       status, pause, resume, stop, restart, tasks, topics
//	validate.go    what is wrong with a configuration
//	plugins.go     which classes there are, and what they take
//	offsets.go     positions as Debezium stores them
//	loggers.go     levels of loggers
//	process.go     version and health
//
// Who may not change anything sees no passwords: see [Config].
package connect
