package awsauth

import (
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/smithy-go"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"cdcd/internal/testenv/awstest"
)

func TestProvider_Renews(t *testing.T) {
	url := awstest.Start(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/failing" {
			w.WriteHeader(http.StatusForbidden)
		}
		awstest.ServeCredentials(w, r)
	})
	var p Provider
	retrieve := func(served, want string) {
		t.Helper()
		t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", url+"/"+served)
		if c, err := p.Retrieve(t.Context(), Options{}); c.AccessKeyID != want || (err != nil) != (want == "") {
			t.Errorf("credentials = %q, %v; want %q", c.AccessKeyID, err, want)
		}
	}
	retrieve("first", "first")
	if got := p.refreshAt.UTC().Format("2006-01-02 15:04"); got != "2099-12-31 23:55" && got != "2099-12-31 23:54" {
		t.Errorf("renewal at %s, want five minutes before the expiry", got)
	}
	retrieve("second", "first")
	p.refreshAt = time.Now()
	retrieve("second", "second")
	p.refreshAt = time.Now()
	retrieve("failing", "second")
	p.cached.Expires = time.Now()
	retrieve("failing", "")
}

// If the hop limit drops the token, the SDK continues without one and receives status 401.
func TestDescribeError_InstanceMetadata(t *testing.T) {
	got := describeError(&smithy.OperationError{ServiceID: imds.ServiceID, Err: &smithyhttp.ResponseError{
		Response: &smithyhttp.Response{Response: &http.Response{StatusCode: http.StatusUnauthorized}}, Err: errors.New("failed"),
	}})
	if got.Refused || !strings.Contains(got.Error(), "hop limit of 2); instance metadata: HTTP status 401") {
		t.Errorf("error = %v, refused = %t", got, got.Refused)
	}
}
