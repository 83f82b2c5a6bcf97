package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// ClusterID returns the Kafka cluster's ID, or "" if the brokers do not report one. It does not
// retry a failed request.
func ClusterID(ctx context.Context, c Config) (string, error) {
	c, err := c.withDefaults()
	if err != nil {
		return "", err
	}
	cl, err := newClient(c)
	if err != nil {
		return "", err
	}
	defer cl.close()
	resp, err := cl.fetchMetadata(ctx, []string{})
	if err != nil {
		return "", err
	}
	return clusterID(resp), nil
}

// clusterID returns the Kafka cluster ID in resp, or "" if there is none.
func clusterID(resp *kmsg.MetadataResponse) string {
	if resp.ClusterID == nil {
		return ""
	}
	return *resp.ClusterID
}
