package awstest

import (
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestIsolation(t *testing.T) {
	const ignore = "AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"
	t.Setenv(ignore, "true")
	t.Run("mock", func(t *testing.T) {
		if url := Start(t, http.NotFound); os.Getenv("AWS_ENDPOINT_URL_STS") != url || os.Getenv(ignore) != "" {
			t.Error("Start did not replace the AWS settings")
		}
	})
	if got := os.Getenv("AWS_ENDPOINT_URL_STS"); !strings.HasPrefix(got, "unmocked:") {
		t.Errorf("STS endpoint after a test = %q", got)
	}
}
