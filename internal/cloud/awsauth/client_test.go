package awsauth

import (
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"

	"cdcd/internal/test/env/awstest"
)

// The test sends no request.
func TestResolveEndpoint(t *testing.T) {
	const ignore = "IGNORE_CONFIGURED_ENDPOINT_URLS=true "
	for variables, want := range map[string]string{
		"PROFILE=default":                          "http://profile",
		"ENDPOINT_URL=http://all":                  "http://all",
		"ENDPOINT_URL=x ENDPOINT_URL_SSM=http://s": "http://s",
		ignore:                                 "https://ssm.us-east-1.amazonaws.com",
		ignore + "REGION=cn-north-1":           "https://ssm.cn-north-1.amazonaws.com.cn",
		ignore + "USE_FIPS_ENDPOINT=true":      "https://ssm-fips.us-east-1.amazonaws.com",
		ignore + "USE_DUALSTACK_ENDPOINT=true": "https://ssm.us-east-1.api.aws",
	} {
		t.Run(variables, func(t *testing.T) {
			t.Setenv("AWS_ENDPOINT_URL", "")
			_ = os.Unsetenv("AWS_ENDPOINT_URL")
			awstest.SetFile(t, "AWS_CONFIG_FILE", "[default]\nregion=us-east-1\nservices=s\n[services s]\nssm =\n  endpoint_url = http://profile\n")
			for variable := range strings.FieldsSeq(variables) {
				name, value, _ := strings.Cut(variable, "=")
				t.Setenv("AWS_"+name, value)
			}
			cfg, err := LoadConfig(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			if got, err := (operation{sdkID: "SSM", service: "ssm"}).resolveEndpoint(t.Context(), cfg); got != want {
				t.Errorf("got %s, %v; want %s", got, err, want)
			}
		})
	}
}

func TestClient_InstanceRegion(t *testing.T) {
	startMetadata(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost {
			awstest.Secrets{"ssm eu-south-2 p": "v"}.ServeHTTP(w, r)
			return
		}
		w.Header().Set("X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "60")
		_, _ = fmt.Fprint(w, `{"region":"eu-south-2"}`)
	})
	c := Client{Provider: new(Provider), MaxResponseBytes: 1000}
	c.Identity.Keys.AccessKeyID, c.Identity.Keys.SecretAccessKey = "id", "s3cret"
	if got, err := c.GetParameter(t.Context(), "p"); got != "v" {
		t.Errorf("got %q, %v", got, err)
	}
}
