package login

import (
	"cmp"
	"context"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"cdcd/textfile"
)

// The default credential endpoints for containers and EC2 instances. Environment variables can
// override them.
const (
	containerHost = "http://169.254.170.2"
	instanceHost  = "http://169.254.169.254"
)

// stsResponse is the response to AssumeRoleWithWebIdentity.
type stsResponse struct {
	Key     string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>AccessKeyId"`
	Secret  string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SecretAccessKey"`
	Session string    `xml:"AssumeRoleWithWebIdentityResult>Credentials>SessionToken"`
	Until   time.Time `xml:"AssumeRoleWithWebIdentityResult>Credentials>Expiration"`
}

// fromWebIdentity exchanges a web identity token for role credentials, as EKS pods do.
func (a *AWS) fromWebIdentity(ctx context.Context, region string) (Credentials, error) {
	file, role := a.lookupEnv("AWS_WEB_IDENTITY_TOKEN_FILE"), a.lookupEnv("AWS_ROLE_ARN")
	if file == "" || role == "" {
		return Credentials{}, errTryNextSource
	}
	token, err := textfile.Read(file)
	if err != nil {
		return Credentials{}, fmt.Errorf("AWS_WEB_IDENTITY_TOKEN_FILE: %w", err)
	}
	form := url.Values{
		"Action": {"AssumeRoleWithWebIdentity"}, "Version": {"2011-06-15"}, "RoleArn": {role},
		"RoleSessionName": {cmp.Or(a.lookupEnv("AWS_ROLE_SESSION_NAME"), "cdcd")}, "WebIdentityToken": {strings.TrimSpace(string(token))},
	}
	endpointURL, err := a.stsEndpoint(region)
	if err != nil {
		return Credentials{}, err
	}
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, endpointURL, strings.NewReader(form.Encode()))
	if err != nil {
		return Credentials{}, errors.New("AWS_ENDPOINT_URL_STS is not a valid URL")
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	status, body, err := a.send(r)
	switch {
	case err != nil:
		return Credentials{}, fmt.Errorf("request credentials from %s for role %s: %w", endpointURL, role, err)
	case status == http.StatusBadRequest, status == http.StatusForbidden:
		return Credentials{}, fmt.Errorf("%w: %s denied role %s to the token in %s: HTTP status %d; check the role's trust policy", ErrRefused, endpointURL, role, file, status)
	case status != http.StatusOK:
		return Credentials{}, fmt.Errorf("request credentials from %s for role %s: HTTP status %d", endpointURL, role, status)
	}
	var c stsResponse
	if err := xml.Unmarshal(body, &c); err != nil || c.Key == "" {
		return Credentials{}, fmt.Errorf("%s did not return a valid AWS STS response", endpointURL)
	}
	return Credentials{ID: c.Key, Secret: c.Secret, Session: c.Session, Until: c.Until}, nil
}

// stsEndpoint returns the URL of the AWS Security Token Service.
func (a *AWS) stsEndpoint(region string) (string, error) {
	if endpointURL := a.lookupEnv("AWS_ENDPOINT_URL_STS"); endpointURL != "" {
		return endpointURL, nil
	}
	region = cmp.Or(a.lookupEnv("AWS_REGION"), a.lookupEnv("AWS_DEFAULT_REGION"), region)
	switch {
	case region == "":
		return "", errors.New("AWS_REGION is not set; it is required to select the AWS STS endpoint")
	case strings.HasPrefix(region, "cn-"):
		return "https://sts." + region + ".amazonaws.com.cn", nil
	}
	return "https://sts." + region + ".amazonaws.com", nil
}

// fromContainer fetches the role credentials of an ECS task or EKS pod.
func (a *AWS) fromContainer(ctx context.Context) (Credentials, error) {
	endpointURL := a.lookupEnv("AWS_CONTAINER_CREDENTIALS_FULL_URI")
	if path := a.lookupEnv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"); path != "" {
		endpointURL = containerHost + path
	}
	if endpointURL == "" {
		return Credentials{}, errTryNextSource
	}
	token := a.lookupEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN")
	if file := a.lookupEnv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"); file != "" {
		text, err := textfile.Read(file)
		if err != nil {
			return Credentials{}, fmt.Errorf("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: %w", err)
		}
		token = strings.TrimSpace(string(text))
	}
	body, err := a.requestMetadata(ctx, http.MethodGet, endpointURL, "Authorization", token)
	if err != nil {
		return Credentials{}, fmt.Errorf("request AWS container credentials: %w", err)
	}
	return parseRoleCredentials(body)
}

// fromInstance fetches the role credentials of an EC2 instance.
func (a *AWS) fromInstance(ctx context.Context) (Credentials, error) {
	if strings.EqualFold(a.lookupEnv("AWS_EC2_METADATA_DISABLED"), "true") {
		return Credentials{}, errTryNextSource
	}
	endpointURL := strings.TrimRight(cmp.Or(a.lookupEnv("AWS_EC2_METADATA_SERVICE_ENDPOINT"), instanceHost), "/") + "/latest/"
	probeCtx, cancel := context.WithTimeout(ctx, time.Second) // short, because outside EC2 the endpoint never responds
	defer cancel()
	token, err := a.requestMetadata(probeCtx, http.MethodPut, endpointURL+"api/token", "X-Aws-Ec2-Metadata-Token-Ttl-Seconds", "300")
	if err != nil {
		return Credentials{}, errTryNextSource
	}
	const roles, header = "meta-data/iam/security-credentials/", "X-Aws-Ec2-Metadata-Token"
	role, err := a.requestMetadata(ctx, http.MethodGet, endpointURL+roles, header, string(token))
	if err != nil {
		return Credentials{}, errTryNextSource // the instance has no role
	}
	name, _, _ := strings.Cut(strings.TrimSpace(string(role)), "\n")
	body, err := a.requestMetadata(ctx, http.MethodGet, endpointURL+roles+name, header, string(token))
	if err != nil {
		return Credentials{}, fmt.Errorf("request credentials for instance role %s: %w", name, err)
	}
	return parseRoleCredentials(body)
}

// requestMetadata calls a metadata endpoint. It omits the header if value is empty.
func (a *AWS) requestMetadata(ctx context.Context, method, endpointURL, header, value string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, method, endpointURL, http.NoBody)
	if err != nil {
		return nil, errors.New("the endpoint is not a valid URL")
	}
	if value != "" {
		r.Header.Set(header, value)
	}
	status, body, err := a.send(r)
	if err == nil && status != http.StatusOK {
		err = fmt.Errorf("%s returned HTTP status %d", r.URL.Host, status)
	}
	return body, err
}

// parseRoleCredentials parses a response from the container or instance endpoint.
func parseRoleCredentials(body []byte) (Credentials, error) {
	var c struct {
		AccessKeyID     string `json:"AccessKeyId"`
		SecretAccessKey string
		Token           string
		Expiration      time.Time
	}
	if err := json.Unmarshal(body, &c); err != nil || c.AccessKeyID == "" {
		return Credentials{}, errors.New("the response contains no AWS credentials")
	}
	return Credentials{ID: c.AccessKeyID, Secret: c.SecretAccessKey, Session: c.Token, Until: c.Expiration}, nil
}
