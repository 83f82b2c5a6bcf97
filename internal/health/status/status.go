package status

import "cdcd/internal/problem"

// Key prefixes in Response.Reasons and Response.Parts. Each is followed by a connector's name.
const (
	ConnectorPrefix   = "connector "
	ReplicationPrefix = "replication of " + ConnectorPrefix
)

// Response is the body of /status. In the daemon, Cluster is a cluster.View, and Parts includes
// a daemon.ConnectorStatus for each connector. The type is generic because the public
// api.Config lets callers supply values of any type.
type Response[Cluster, Part any] struct {
	Ready   bool                      `json:"ready"`
	Reasons map[string]string         `json:"reasons,omitempty"` // the error of each component that is not ready
	Causes  map[string]problem.Report `json:"causes,omitempty"`  // describes each reason
	Cluster Cluster                   `json:"cluster,omitempty"`
	Parts   map[string]Part           `json:"parts"`
}
