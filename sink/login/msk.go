package login

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	"github.com/aws/aws-sdk-go-v2/config"

	"cdcd/internal/awsauth"
)

// SignLogin returns the AWS_MSK_IAM login message for a broker's host name.
func (a *AWS) SignLogin(ctx context.Context, host string) ([]byte, error) {
	region, err := a.brokerRegion(ctx, host)
	if err != nil {
		return nil, err
	}
	c, err := a.Credentials(ctx, region)
	if err != nil {
		return nil, err
	}
	request := &http.Request{
		Method: http.MethodGet, Host: host, Header: http.Header{},
		URL: &url.URL{Path: "/", RawQuery: "Action=kafka-cluster:Connect&X-Amz-Expires=300"},
	}
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, c.toSDK(), request, fmt.Sprintf("%x", sha256.Sum256(nil)), "kafka-cluster", region, time.Now())
	if err != nil {
		return nil, fmt.Errorf("sign the AWS_MSK_IAM login: %w", err)
	}
	_, rawQuery, _ := strings.Cut(signed, "?")
	query, _ := url.ParseQuery(rawQuery) // The signer has just encoded it.
	message := map[string]string{"version": "2020_10_22", "host": host, "user-agent": "cdcd"}
	for name := range query {
		message[strings.ToLower(name)] = query.Get(name)
	}
	return json.Marshal(message)
}

var (
	regionName = regexp.MustCompile(`\b(eusc-)?[a-z]{2}(-gov|-iso[a-z]?)?-(north|south|east|west|central)+-\d+`)
	awsDomain  = regexp.MustCompile(`\.(amazonaws\.(com|com\.cn|eu)|c2s\.ic\.gov|sc2s\.sgov\.gov)\.?$`)
)

// brokerRegion returns the region in a host name of AWS. For other names, the SDK's
// configuration takes precedence.
func (a *AWS) brokerRegion(ctx context.Context, host string) (string, error) {
	var region string
	if names := regionName.FindAllString(host, -1); names != nil {
		region = names[len(names)-1] // An earlier one is part of the cluster's name.
	}
	if region != "" && awsDomain.MatchString(host) {
		return region, nil
	}
	cfg, err := awsauth.LoadConfig(ctx, config.WithSharedConfigProfile(a.Profile), config.WithDefaultRegion(region))
	if err == nil && cfg.Region == "" {
		err = fmt.Errorf("cannot determine the AWS region of broker %s; set AWS_REGION", host)
	}
	return cfg.Region, err
}
