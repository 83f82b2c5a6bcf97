// Package daemon assembles and runs one node: its member of the cluster, the connectors
// that are placed on it, and its HTTP server. It reads no flags, handles no signals and
// prints nothing, so one process can run several nodes.
//
// [LoadSettings] reads cdcd.yaml and the connectors' files. [NewSettings] takes both from
// memory. [Start] runs a node until [Daemon.Stop].
//
// The command line and the REST API share two types. [Admin] pauses, resumes, restarts and
// deletes connectors. [StoredConnector] reads and edits a connector's offsets and tables.
//
//	cdcd.yaml          config*.go, settings.go
//	connectors' files  connector_file.go  reading them; rejected_files.go lists the invalid ones
//	                   submit*.go         storing them in the cluster; resubmit.go retries
//	                   watch*.go          applying changes without a restart
//	                   seal.go            encrypting their passwords
//	                   references.go      secrets that this node cannot resolve
//	running            daemon.go          start and stop
//	                   runner.go          implements cluster.Runner; load.go measures read rates
//	                   store.go           implements connector.Store
//	                   errors.go          translates errors between cluster and connector
//	                   table_cache.go     definitions that connectors share; gc.go
//	                   kafka_login.go     reloads rotated credentials
//	                   destination.go     keeps a connector on Kafka or in its Pulsar namespace
//	                   pulsar.go          merges and resolves the Pulsar settings
//	HTTP               connect*.go        the worker of Kafka Connect's REST API
//	                   health.go          /readyz and /status; progress.go for snapshots
//	                   metrics.go         the connectors' part of /metrics
//	operations         admin.go, stored*.go
package daemon
