package awsauth

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"cdcd/internal/problem"
)

// RDSOptions configures IAM database authentication. All fields are optional.
type RDSOptions struct {
	Identity Options
	Region   string
	// Host and Port replace the connection's address in the token, for a tunnel or a DNS alias.
	Host string
	Port uint16
}

// RDS signs login tokens for RDS and Aurora. It is safe for concurrent use.
type RDS struct {
	options  RDSOptions
	provider Provider
	redactor *strings.Replacer
}

// NewRDS returns a signer that caches credentials, but never tokens. The redactor removes secrets
// from error messages, which may contain the profile or role.
func NewRDS(o RDSOptions, redactor *strings.Replacer) *RDS {
	return &RDS{options: o, redactor: redactor}
}

// Equal reports whether two signers have the same options. Either may be nil.
func (r *RDS) Equal(other *RDS) bool {
	return r == other || (r != nil && other != nil && r.options == other.options)
}

// String hides the credentials.
func (*RDS) String() string { return "AWS IAM" }

// SignToken returns a password that is valid for 15 minutes, for one server and user.
func (r *RDS) SignToken(ctx context.Context, host string, port uint16, user string) (string, error) {
	token, err := r.sign(ctx, host, port, user)
	if err != nil {
		err = problem.New(problem.Of(err).Code, r.redactor.Replace(err.Error()))
	}
	return token, err
}

func (r *RDS) sign(ctx context.Context, host string, port uint16, user string) (string, error) {
	host, port = cmp.Or(r.options.Host, host), cmp.Or(r.options.Port, port)
	region, err := r.chooseRegion(ctx, host)
	if err != nil {
		return "", err
	}
	identity := r.options.Identity
	identity.DefaultRegion = region
	keys, err := r.provider.Retrieve(ctx, identity)
	if err != nil {
		return "", err
	}
	request := &http.Request{Method: http.MethodGet, Header: http.Header{}, URL: &url.URL{
		Host: net.JoinHostPort(host, strconv.Itoa(int(port))), Path: "/",
		RawQuery: "Action=connect&X-Amz-Expires=900&DBUser=" + url.QueryEscape(user),
	}}
	signed, _, err := v4.NewSigner().PresignHTTP(ctx, keys, request, hashPayload(nil), "rds-db", region, time.Now())
	if err != nil {
		return "", fmt.Errorf("cannot sign the token: %w", err)
	}
	return strings.TrimPrefix(signed, "//"), nil
}

func (r *RDS) chooseRegion(ctx context.Context, host string) (string, error) {
	if r.options.Region != "" {
		return r.options.Region, nil
	}
	region, err := HostRegion(ctx, host, r.options.Identity.Profile)
	if err == nil && region == "" {
		err = problem.New("aws.region", "cannot determine the AWS region of the database; set driver.iamRegion or AWS_REGION")
	}
	return region, err
}
