package status

// Prefixes of the keys in Reasons and Parts. The connector's name follows.
const (
	ConnectorPrefix   = "connector "
	ReplicationPrefix = "replication of " + ConnectorPrefix
)

// Response is the body of /status. A daemon fills it with a cluster.View, and with a
// daemon.ConnectorStatus for each connector. The types are parameters because the released
// api.Config accepts values of any type.
type Response[Cluster, Part any] struct {
	Ready   bool              `json:"ready"`
	Reasons map[string]string `json:"reasons,omitempty"` // the error of each part that is not ready
	Cluster Cluster           `json:"cluster,omitempty"`
	Parts   map[string]Part   `json:"parts"`
}
