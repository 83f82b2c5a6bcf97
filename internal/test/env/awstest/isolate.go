package awstest

import (
	"os"
	"strings"
)

// init isolates the whole test process and its children. Start cannot cover parallel tests, or a
// login that outlives its test. An HTTP client rejects this scheme before it connects.
func init() { //nolint:gochecknoinits // it must precede every test
	isolate("unmocked://127.0.0.1", func(name, value string) { _ = os.Setenv(name, value) })
}

// isolate removes the developer's AWS settings, and points every service at endpoint.
func isolate(endpoint string, setenv func(name, value string)) {
	settings := map[string]string{
		"EC2_METADATA_DISABLED": "true", "EC2_METADATA_SERVICE_ENDPOINT": endpoint,
		"CONFIG_FILE": os.DevNull, "SHARED_CREDENTIALS_FILE": os.DevNull,
	}
	// The SDK's credential chain ignores AWS_ENDPOINT_URL.
	for _, service := range []string{"", "_STS", "_SSO", "_SSO_OIDC", "_SIGNIN"} {
		settings["ENDPOINT_URL"+service] = endpoint
	}
	for _, variable := range os.Environ() {
		name, _, _ := strings.Cut(variable, "=")
		if setting, ok := strings.CutPrefix(name, "AWS_"); ok && settings[setting] == "" {
			setenv(name, "") // lets a test restore the value
			_ = os.Unsetenv(name)
		}
	}
	for name, value := range settings {
		setenv("AWS_"+name, value)
	}
}
