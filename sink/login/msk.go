package login

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"cdcd/internal/cloud/awsauth"
	"cdcd/internal/problem"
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
		return nil, fmt.Errorf("cannot sign the AWS_MSK_IAM login: %w", err)
	}
	_, rawQuery, _ := strings.Cut(signed, "?")
	query, _ := url.ParseQuery(rawQuery) // The signer has just encoded it.
	message := map[string]string{"version": "2020_10_22", "host": host, "user-agent": "cdcd"}
	for name := range query {
		message[strings.ToLower(name)] = query.Get(name)
	}
	return json.Marshal(message)
}

func (a *AWS) brokerRegion(ctx context.Context, host string) (string, error) {
	region, err := awsauth.HostRegion(ctx, host, a.Profile)
	if err == nil && region == "" {
		err = problem.Errorf("aws.region", "cannot determine the AWS region of broker %s; set AWS_REGION", host)
	}
	return region, err
}
