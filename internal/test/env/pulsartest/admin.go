package pulsartest

import (
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"
)

// Namespace creates a namespace in the tenant public, and returns its name without the tenant.
// It retains messages even if they have no subscription.
func (b *Broker) Namespace(t testing.TB) string {
	t.Helper()
	name := strings.ToLower(rand.Text())
	b.Admin(t, http.MethodPut, "namespaces/public/"+name,
		`{"replication_clusters":["standalone"],"retention_policies":{"retentionTimeInMinutes":-1,"retentionSizeInMB":-1}}`)
	return name
}

// CreateTopic creates tenant/namespace/name. With 0 partitions, the topic is unpartitioned.
func (b *Broker) CreateTopic(t testing.TB, topic string, partitions int) {
	t.Helper()
	if partitions == 0 {
		b.Admin(t, http.MethodPut, "persistent/"+topic, "")
		return
	}
	b.Admin(t, http.MethodPut, "persistent/"+topic+"/partitions", strconv.Itoa(partitions))
}

// Admin sends JSON to a path below /admin/v2/, and returns the response. An error fails the test.
func (b *Broker) Admin(t testing.TB, method, path, body string) []byte {
	t.Helper()
	response, err := b.request(t.Context(), method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return response
}

func (b *Broker) request(ctx context.Context, method, path, body string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, method, b.AdminURL+"/admin/v2/"+path, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	req.Close = true // an idle connection would not survive Kill
	req.Header.Set("Content-Type", "application/json")
	if b.config.AdminToken != "" {
		req.Header.Set("Authorization", "Bearer "+b.config.AdminToken)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= http.StatusMultipleChoices {
		return nil, fmt.Errorf("%s %s: %s: %s", method, path, resp.Status, text)
	}
	return text, err
}
