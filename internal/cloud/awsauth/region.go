package awsauth

import (
	"context"
	"regexp"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
)

var (
	regionName = regexp.MustCompile(`\b(eusc-)?[a-z]{2}(-gov|-iso[a-z]?)?-(north|south|east|west|central)+-\d+`)
	awsDomain  = regexp.MustCompile(`\.(amazonaws\.(com|com\.cn|eu)|c2s\.ic\.gov|sc2s\.sgov\.gov)\.?$`)
)

// HostRegion returns the region in a host name of AWS. For other names, the SDK's configuration
// takes precedence. The result is "" if neither contains a region.
func HostRegion(ctx context.Context, host, profile string) (string, error) {
	var region string
	if names := regionName.FindAllString(host, -1); names != nil {
		region = names[len(names)-1] // An earlier one is part of the cluster's name.
	}
	if region != "" && awsDomain.MatchString(host) {
		return region, nil
	}
	cfg, err := LoadConfig(ctx, config.WithSharedConfigProfile(profile), config.WithDefaultRegion(region))
	return cfg.Region, err
}

// instanceRegion returns the region of the EC2 instance, or "".
func instanceRegion(ctx context.Context, cfg aws.Config) string {
	out, err := imds.NewFromConfig(cfg).GetRegion(ctx, nil)
	if err != nil {
		return ""
	}
	return out.Region
}
