package awsauth

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials/endpointcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/processcreds"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/smithy-go/logging"
	"github.com/aws/smithy-go/middleware"
)

// fetchTimeout limits one search for credentials, including its retries.
const fetchTimeout = 10 * time.Second

// invalidSetting matches the SDK's errors that quote a value, which includes any indented line below it.
var invalidSetting = regexp.MustCompile(`failed to load (\w+) from shared config`)

// LoadConfig reads the SDK's environment variables and shared files. It sends no request.
// The result's HTTPClient is a *awshttp.BuildableClient that closes each connection after use.
func LoadConfig(ctx context.Context, options ...func(*config.LoadOptions) error) (aws.Config, error) {
	client := awshttp.NewBuildableClient().WithTimeout(fetchTimeout).WithTransportOptions(func(t *http.Transport) {
		t.Proxy, t.DisableKeepAlives = selectProxy, true
	})
	cfg, err := loadWithOptionalProfile(ctx, append([]func(*config.LoadOptions) error{
		config.WithHTTPClient(client),
		config.WithLogger(logging.Nop{}),
		config.WithAPIOptions([]func(*middleware.Stack) error{addMiddleware}),
		config.WithRetryer(newRetryer),
		config.WithDefaultsMode(aws.DefaultsModeLegacy), // The mode auto would query instance metadata.
		// Provider needs the true expiry time.
		config.WithCredentialsCacheOptions(func(o *aws.CredentialsCacheOptions) { o.ExpiryWindow = 0 }),
		config.WithProcessCredentialOptions(func(o *processcreds.Options) { o.Timeout = fetchTimeout }),
		config.WithWebIdentityRoleCredentialOptions(func(o *stscreds.WebIdentityRoleOptions) {
			o.RoleSessionName = cmp.Or(o.RoleSessionName, "cdcd")
		}),
		config.WithEndpointCredentialOptions(func(o *endpointcreds.Options) {
			o.HTTPClient = client
			if file := o.AuthorizationTokenProvider; file != nil { // The SDK rejects a final newline.
				o.AuthorizationTokenProvider = endpointcreds.TokenProviderFunc(func() (string, error) {
					token, err := file.GetToken()
					return strings.TrimSpace(token), err
				})
			}
		}),
	}, options...)...)
	if err != nil {
		if m := invalidSetting.FindStringSubmatch(err.Error()); m != nil {
			err = fmt.Errorf("the profile has an invalid %s; check its value, and the indentation of the next line", m[1])
		}
		return cfg, fmt.Errorf("cannot load the AWS configuration: %w", err)
	}
	return cfg, nil
}

// newRetryer makes three attempts within about a second. Connectors retry longer outages.
func newRetryer() aws.Retryer {
	return retry.NewStandard(func(o *retry.StandardOptions) {
		o.RateLimiter = ratelimit.None
		o.Backoff = retry.NewExponentialJitterBackoff(400 * time.Millisecond)
		o.Retryables = append([]retry.IsErrorRetryable{retry.IsErrorRetryableFunc(skipUnauthorized)}, o.Retryables...)
	})
}

// skipUnauthorized prevents retries after status 401. Instance metadata returns it if the token
// request has failed, and repeating that request would replace the cause with a timeout.
func skipUnauthorized(err error) aws.Ternary {
	if strings.Contains(err.Error(), "StatusCode: 401") { // The SDK's error does not unwrap.
		return aws.FalseTernary
	}
	return aws.UnknownTernary
}

// selectProxy bypasses the proxy for IP addresses, because a proxy would reach its own
// container or instance metadata service.
func selectProxy(r *http.Request) (*url.URL, error) {
	if _, err := netip.ParseAddr(r.URL.Hostname()); err == nil {
		return nil, nil
	}
	return http.ProxyFromEnvironment(r)
}
