package awsauth

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"

	"cdcd/internal/problem"
)

// Client calls Secrets Manager, Parameter Store and Glue. It signs the requests itself,
// because the SDK's clients are large and slow to compile. It does not retry.
type Client struct {
	Region, Endpoint string // optional
	Identity         Options
	Provider         *Provider // caches the credentials of Identity
	MaxResponseBytes int64
	Proxy            func(*http.Request) (*url.URL, error) // if set, it replaces HTTPS_PROXY
}

// ErrNoRegion reports that neither the configuration nor the instance metadata contains a region.
var ErrNoRegion = problem.New("aws.region", "cannot determine the AWS region; set AWS_REGION or the region parameter")

// ResponseError reports a rejected request. It omits the server's message, which may quote the
// session token.
type ResponseError struct {
	Status   int
	Code     string // such as AccessDeniedException
	NotFound bool   // the secret or parameter does not exist
	Invalid  bool   // the name is invalid, or the secret is scheduled for deletion
	message  string
}

func (e *ResponseError) Error() string { return e.message }

// operation describes a call of AWS's JSON 1.1 protocol.
type operation struct {
	sdkID   string // the service's name in the SDK's configuration
	service string // its name in hosts, signatures and policies
	target  string // its name in X-Amz-Target
	name    string
}

// GetSecretValue returns the current version of a secret, given its name or ARN.
func (c Client) GetSecretValue(ctx context.Context, id string) (string, error) {
	var out struct {
		SecretString string
		SecretBinary []byte
	}
	op := operation{"Secrets Manager", "secretsmanager", "secretsmanager", "GetSecretValue"}
	err := c.call(ctx, op, id, map[string]any{"SecretId": id}, &out)
	return op.requireValue(cmp.Or(out.SecretString, string(out.SecretBinary)), err)
}

// GetParameter returns the decrypted value of a parameter, given its name or ARN.
func (c Client) GetParameter(ctx context.Context, name string) (string, error) {
	var out struct{ Parameter struct{ Value string } }
	op := operation{"SSM", "ssm", "AmazonSSM", "GetParameter"}
	err := c.call(ctx, op, name, map[string]any{"Name": name, "WithDecryption": true}, &out)
	return op.requireValue(out.Parameter.Value, err)
}

// CallGlue runs an action of AWS Glue, and decodes the response into out.
func (c Client) CallGlue(ctx context.Context, action string, in map[string]any, out any) error {
	return c.call(ctx, operation{"Glue", "glue", "AWSGlue", action}, "", in, out)
}

// requireValue rejects an empty value, which neither service can store.
func (op operation) requireValue(value string, err error) (string, error) {
	if err == nil && value == "" {
		err = errors.New("the AWS response contains no value")
	}
	if err != nil {
		return "", fmt.Errorf("AWS %s: %w", op.sdkID, err)
	}
	return value, nil
}

func (c Client) call(ctx context.Context, op operation, id string, in map[string]any, out any) error {
	parsed, _ := arn.Parse(id) // zero for a name
	cfg, err := LoadConfig(ctx, config.WithRegion(cmp.Or(c.Region, regionName.FindString(parsed.Region))))
	if err != nil {
		return err
	}
	if cfg.Region == "" {
		if cfg.Region = instanceRegion(ctx, cfg); cfg.Region == "" {
			return ErrNoRegion
		}
	}
	request, err := c.signRequest(ctx, cfg, op, in)
	if err != nil {
		return err
	}
	transport := cfg.HTTPClient.(*awshttp.BuildableClient).GetTransport() // a copy
	if c.Proxy != nil {
		transport.Proxy = c.Proxy
	}
	// RoundTrip follows no redirect, which could leak the session token.
	response, err := transport.RoundTrip(request)
	if err != nil {
		return fmt.Errorf("request to %s: %w", request.URL.Host, err)
	}
	defer response.Body.Close()
	body := json.NewDecoder(io.LimitReader(response.Body, c.MaxResponseBytes))
	if response.StatusCode != http.StatusOK {
		return op.decodeError(response, body, cfg.Region)
	}
	if body.Decode(out) != nil { // The decoder's error may quote the secret.
		return errors.New("the response is incomplete, invalid or too large; check the endpoint and any proxy in front of it")
	}
	return nil
}

func (c Client) signRequest(ctx context.Context, cfg aws.Config, op operation, in map[string]any) (*http.Request, error) {
	body, err := json.Marshal(in)
	if err != nil {
		return nil, err
	}
	if c.Endpoint == "" {
		if c.Endpoint, err = op.resolveEndpoint(ctx, cfg); err != nil {
			return nil, err
		}
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, c.Endpoint, bytes.NewReader(body))
	if err != nil || request.URL.Host == "" {
		return nil, errors.New("the endpoint is not a URL such as https://host")
	}
	request.Header.Set("Content-Type", "application/x-amz-json-1.1")
	request.Header.Set("X-Amz-Target", op.target+"."+op.name)
	c.Identity.DefaultRegion = cfg.Region
	keys, err := c.Provider.Retrieve(ctx, c.Identity)
	if err != nil {
		return nil, err
	}
	return request, v4.NewSigner().SignHTTP(ctx, keys, request, hashPayload(body), op.service, cfg.Region, time.Now())
}

func hashPayload(body []byte) string { return fmt.Sprintf("%x", sha256.Sum256(body)) }

// errorType matches [namespace#]code[:URL].
var errorType = regexp.MustCompile(`^(?:[\w.]*#)?(\w{1,64})(?::|$)`)

func (op operation) decodeError(response *http.Response, body *json.Decoder, region string) error {
	var failure struct {
		Type string `json:"__type"`
	}
	_ = body.Decode(&failure) // A proxy's response has only a status.
	code := "error"
	if m := errorType.FindStringSubmatch(cmp.Or(response.Header.Get("X-Amzn-Errortype"), failure.Type)); m != nil {
		code = m[1]
	}
	e := &ResponseError{Status: response.StatusCode, Code: code, message: fmt.Sprintf("%s (HTTP status %d) in region %s", code, response.StatusCode, region)}
	switch strings.TrimSuffix(code, "Exception") {
	case "ResourceNotFound", "ParameterNotFound":
		e.NotFound = true
	case "Validation", "InvalidParameter", "InvalidRequest", "ParameterVersionNotFound":
		e.Invalid = true
		e.message += "; check the name and version, and that no deletion is scheduled"
	case "AccessDenied", "DecryptionFailure", "InvalidKeyId":
		e.message += fmt.Sprintf("; allow %s:%s, and kms:Decrypt for a customer managed key", op.service, op.name)
	case "UnrecognizedClient", "InvalidSignature", "ExpiredToken":
		e.message += "; check the AWS credentials and the system clock"
	}
	return e
}
