package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"sync"
	"time"
)

// AWS provides credentials for AWS_MSK_IAM. It tries the same sources as the AWS SDKs, in
// order: environment variables, a web identity token, the files in ~/.aws, the container
// credentials endpoint and EC2 instance metadata. It is safe for concurrent use.
type AWS struct {
	// Profile selects a profile in the AWS credentials and config files. If it is set, no other
	// source of credentials is tried.
	Profile string

	getenv    func(string) string // reads environment variables; nil uses os.Getenv
	transport http.RoundTripper   // nil uses a new http.Transport

	mu        sync.Mutex  // held during a fetch, so that concurrent callers share the result
	cached    Credentials // guarded by mu
	refreshAt time.Time   // when to refresh the credentials; guarded by mu
}

// Credentials are AWS signing credentials. Formatting them prints only the access key ID, which
// is not secret.
type Credentials struct {
	ID, Secret string
	Session    string    // the session token of temporary credentials
	Until      time.Time // the expiry time; zero if they never expire
}

// Format implements fmt.Formatter. It prints only the access key ID, so that logs cannot reveal
// the secret.
func (c Credentials) Format(f fmt.State, _ rune) { _, _ = io.WriteString(f, c.ID) }

// errTryNextSource means that one source has no credentials.
var errTryNextSource = errors.New("this AWS credential source has no credentials")

// errNoCredentials means that no source has credentials.
var errNoCredentials = errors.New("no AWS credentials found; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, select a profile with awsProfileName in sasl.jaas.config, or attach a role to the instance or pod")

// refreshMargin is how long before their expiry temporary credentials are refreshed.
const refreshMargin = 5 * time.Minute

// Credentials returns unexpired credentials. region is the brokers' region, or "" if it is
// unknown. Errors never contain secrets.
func (a *AWS) Credentials(ctx context.Context, region string) (Credentials, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Now().Before(a.refreshAt) {
		return a.cached, nil
	}
	c, err := a.findCredentials(ctx, region)
	switch {
	case err == nil:
		a.cached, a.refreshAt = c, c.Until.Add(-refreshMargin)
	case time.Now().Before(a.cached.Until):
	default:
		return Credentials{}, err
	}
	return a.cached, nil
}

func (a *AWS) findCredentials(ctx context.Context, region string) (Credentials, error) {
	if a.Profile != "" {
		c, err := a.fromSharedFiles(a.Profile)
		if errors.Is(err, errTryNextSource) {
			err = fmt.Errorf("the AWS credentials and config files have no profile %s with aws_access_key_id and aws_secret_access_key", a.Profile)
		}
		return c, err
	}
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	for _, source := range []func() (Credentials, error){
		a.fromEnvironment,
		func() (Credentials, error) { return a.fromWebIdentity(ctx, region) },
		func() (Credentials, error) { return a.fromSharedFiles(cmp.Or(a.lookupEnv("AWS_PROFILE"), "default")) },
		func() (Credentials, error) { return a.fromContainer(ctx) },
		func() (Credentials, error) { return a.fromInstance(ctx) },
	} {
		if c, err := source(); !errors.Is(err, errTryNextSource) {
			return c, err
		}
	}
	return Credentials{}, errNoCredentials
}

func (a *AWS) lookupEnv(name string) string {
	if a.getenv != nil {
		return a.getenv(name)
	}
	return os.Getenv(name)
}

func (a *AWS) fromEnvironment() (Credentials, error) {
	c := Credentials{ID: a.lookupEnv("AWS_ACCESS_KEY_ID"), Secret: a.lookupEnv("AWS_SECRET_ACCESS_KEY"), Session: a.lookupEnv("AWS_SESSION_TOKEN")}
	if c.ID == "" || c.Secret == "" {
		return c, errTryNextSource
	}
	return c, nil
}

func (a *AWS) send(r *http.Request) (status int, body []byte, err error) {
	transport := a.transport
	if transport == nil {
		transport = &http.Transport{Proxy: selectProxy, DisableKeepAlives: true}
	}
	return roundTrip(transport, r)
}

// selectProxy returns the HTTP proxy for r. Requests to an IP address bypass the proxy, because
// the AWS metadata services are reachable only from this machine.
func selectProxy(r *http.Request) (*url.URL, error) {
	if net.ParseIP(r.URL.Hostname()) != nil {
		return nil, nil //nolint:nilnil // http.Transport treats nil, nil as no proxy
	}
	return http.ProxyFromEnvironment(r)
}
