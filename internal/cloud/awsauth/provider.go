package awsauth

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// Options selects an identity. The zero value uses the SDK's default chain.
type Options struct {
	Profile       string          // a profile that must provide the credentials
	Keys          aws.Credentials // replaces the default chain
	DefaultRegion string          // the STS region if the SDK's configuration has none

	// RoleARN is a role to assume with those credentials. The other fields apply only to it.
	RoleARN, SessionName, ExternalID, STSRegion string
	FIPS                                        bool
}

// Provider caches the credentials of one identity. The zero value is ready for concurrent use.
type Provider struct {
	mu        sync.Mutex // held during a fetch, so that concurrent callers share the result
	cached    aws.Credentials
	refreshAt time.Time
}

const (
	refreshMargin   = 5 * time.Minute  // how long before their expiry credentials are renewed
	refreshInterval = 30 * time.Second // the minimum time between renewals of unexpired credentials
)

// Retrieve returns credentials or an *Error. If a renewal fails, it returns the cached
// credentials until they expire. Credentials without an expiry time are not cached, so that a
// rewritten credentials file takes effect.
func (p *Provider) Retrieve(ctx context.Context, o Options) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Now(); now.Before(p.refreshAt) && now.Before(p.cached.Expires) {
		return p.cached, nil
	}
	if c, err := fetchCredentials(ctx, o); err == nil && c.HasKeys() {
		p.cached = c
	} else if !time.Now().Before(p.cached.Expires) {
		return aws.Credentials{}, describeError(cmp.Or(err, errEmptyResponse))
	}
	p.refreshAt = time.Now().Add(max(time.Until(p.cached.Expires.Add(-refreshMargin)), refreshInterval))
	return p.cached, nil
}

func fetchCredentials(ctx context.Context, o Options) (aws.Credentials, error) {
	cfg, err := LoadConfig(ctx, config.WithSharedConfigProfile(o.Profile), config.WithDefaultRegion(cmp.Or(o.DefaultRegion, "aws-global")))
	if err != nil {
		return aws.Credentials{}, err
	}
	if o.Profile != "" && usesMachineRole(cfg.Credentials) {
		return aws.Credentials{}, fmt.Errorf("profile %s contains no credentials; check the AWS credentials file, or select another profile", o.Profile)
	}
	if o.Keys.HasKeys() {
		cfg.Credentials = credentials.StaticCredentialsProvider{Value: o.Keys}
	}
	if o.RoleARN == "" {
		return cfg.Credentials.Retrieve(ctx)
	}
	client := sts.NewFromConfig(cfg, func(s *sts.Options) {
		s.Region = cmp.Or(o.STSRegion, s.Region)
		if o.FIPS {
			s.EndpointOptions.UseFIPSEndpoint = aws.FIPSEndpointStateEnabled
		}
	})
	return stscreds.NewAssumeRoleProvider(client, o.RoleARN, func(r *stscreds.AssumeRoleOptions) {
		r.RoleSessionName, r.Duration = o.SessionName, time.Hour
		if o.ExternalID != "" {
			r.ExternalID = &o.ExternalID
		}
	}).Retrieve(ctx)
}

// usesMachineRole reports whether the SDK fell back to the role of the container or instance.
func usesMachineRole(p aws.CredentialsProvider) bool {
	chain, ok := p.(aws.CredentialProviderSource)
	if !ok {
		return false
	}
	sources := chain.ProviderSources()
	return len(sources) > 0 && (sources[0] == aws.CredentialSourceHTTP || sources[0] == aws.CredentialSourceIMDS)
}
