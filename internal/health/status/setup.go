package status

import "time"

// Setup describes what a connector reads and writes. Secrets are masked, and references are unresolved.
type Setup struct {
	Database, User string // Database lists host:port entries
	Sink           string // Kafka or Pulsar
	Namespace      string // Pulsar's tenant/namespace
	Brokers        string // "" if the connector uses the brokers in cdcd.yaml
	// NodeBrokers are the brokers in this node's cdcd.yaml. Only an administrator may see them,
	// because the REST API does not return that file.
	NodeBrokers string
	Properties  []Property // sorted by name
}

// Property is an entry of a connector's configuration.
type Property struct{ Name, Value string }

// ArchiveRange is the content of a binlog archive.
type ArchiveRange struct {
	// From and To are the ends of the newest range without a gap. Oldest and Newest are their times.
	From, To       string
	Oldest, Newest time.Time
	Bytes          int64
	Segments, Gaps int
}
