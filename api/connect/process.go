package connect

import "net/http"

// version is the Kafka Connect release whose API this package implements. Clients use it to
// detect features.
const version = "4.3.1"

func (c rest) getServerInfo(r *http.Request) (reply, error) {
	return ok(struct {
		Version string `json:"version"`
		Commit  string `json:"commit"`
		Kafka   string `json:"kafka_cluster_id"`
	}{version, c.Commit, c.Worker.KafkaCluster(r.Context())}), nil
}

// getHealth responds with 503 unless the cluster's leader is reachable.
func (c rest) getHealth(r *http.Request) (reply, error) {
	a := struct {
		Status  string `json:"status"`
		Message string `json:"message"`
	}{"healthy", "Worker has completed startup and is ready to handle requests."}
	if _, err := c.Worker.States(r.Context()); err != nil {
		a.Status, a.Message = "unhealthy", err.Error()
		return reply{code: http.StatusServiceUnavailable, body: a}, nil //nolint:nilerr // the response contains the error
	}
	return ok(a), nil
}
