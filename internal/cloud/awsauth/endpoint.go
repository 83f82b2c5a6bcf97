package awsauth

import (
	"context"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"
)

// resolveEndpoint returns the URL that the SDK's client for the service would use.
func (op operation) resolveEndpoint(ctx context.Context, cfg aws.Config) (string, error) {
	if url := op.configuredEndpoint(ctx, cfg); url != "" {
		return url, nil
	}
	// The STS resolver knows each partition's domain, which all services share.
	o := sts.NewFromConfig(cfg).Options()
	fips := o.EndpointOptions.UseFIPSEndpoint == aws.FIPSEndpointStateEnabled
	dualStack := o.EndpointOptions.UseDualStackEndpoint == aws.DualStackEndpointStateEnabled
	e, err := o.EndpointResolverV2.ResolveEndpoint(ctx, sts.EndpointParameters{Region: &cfg.Region, UseDualStack: new(dualStack && op.service != "secretsmanager")})
	if err != nil {
		return "", fmt.Errorf("cannot resolve the endpoint: %w", err)
	}
	host := op.service
	// In GovCloud, the standard SSM endpoint supports FIPS.
	if fips && (op.service != "ssm" || dualStack || !strings.HasPrefix(cfg.Region, "us-gov-")) {
		host += "-fips"
	}
	return "https://" + host + strings.TrimPrefix(e.URI.Host, "sts"), nil
}

// configuredEndpoint returns the URL from the environment or the profile, or "".
func (op operation) configuredEndpoint(ctx context.Context, cfg aws.Config) string {
	if ignore, _, _ := config.GetIgnoreConfiguredEndpoints(ctx, cfg.ConfigSources); ignore {
		return ""
	}
	for _, source := range cfg.ConfigSources {
		switch s := source.(type) {
		case config.EnvConfig:
			if url, found, _ := s.GetServiceBaseEndpoint(ctx, op.sdkID); found {
				return url
			}
			if s.BaseEndpoint != "" {
				return s.BaseEndpoint
			}
		case config.SharedConfig:
			if url, found, _ := s.GetServiceBaseEndpoint(ctx, op.sdkID); found {
				return url
			}
		}
	}
	return aws.ToString(cfg.BaseEndpoint)
}
