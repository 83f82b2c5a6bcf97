package kafka

import "context"

// ClusterID returns the id of the Kafka cluster, "" where its brokers do not tell it. It
// asks until ctx ends.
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
	resp, err := cl.metadata(ctx, []string{})
	if err != nil {
		return "", err
	}
	return clusterID(resp), nil
}
