package login

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"cdcd/internal/cloud/awsauth"
)

// AWS provides credentials for AWS_MSK_IAM from the AWS SDK's default chain: environment
// variables, a web identity token, the files in ~/.aws, the container credentials endpoint and
// EC2 instance metadata. It is safe for concurrent use.
type AWS struct {
	// Profile selects a profile in the AWS credentials and config files. If it is set, no other
	// source of credentials is tried.
	Profile string
	// Role is assumed with those credentials, if its ARN is set.
	Role AWSRole

	provider awsauth.Provider
}

// AWSRole is an IAM role to assume. Only ARN is required.
type AWSRole struct {
	ARN, ExternalID string
	SessionName     string      // defaults to aws-msk-iam-auth, as in AWS's Java library
	STSRegion       string      // defaults to the SDK's region, then to the brokers' region
	FIPS            bool        // selects the FIPS endpoint of STS
	Source          Credentials // replaces the default chain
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

func (c Credentials) toSDK() aws.Credentials {
	return aws.Credentials{AccessKeyID: c.ID, SecretAccessKey: c.Secret, SessionToken: c.Session}
}

// Credentials returns unexpired credentials. region is the brokers' region, or "" if it is
// unknown. Errors never contain secrets.
func (a *AWS) Credentials(ctx context.Context, region string) (Credentials, error) {
	c, err := a.provider.Retrieve(ctx, awsauth.Options{
		Profile: a.Profile, DefaultRegion: region, Keys: a.Role.Source.toSDK(),
		RoleARN: a.Role.ARN, ExternalID: a.Role.ExternalID, SessionName: cmp.Or(a.Role.SessionName, "aws-msk-iam-auth"),
		STSRegion: a.Role.STSRegion, FIPS: a.Role.FIPS,
	})
	if e, ok := errors.AsType[*awsauth.Error](err); ok && e.Refused {
		err = fmt.Errorf("%w: %w", ErrRefused, err)
	} else if ok && errors.Is(ctx.Err(), context.Canceled) {
		err = ctx.Err()
	}
	return Credentials{ID: c.AccessKeyID, Secret: c.SecretAccessKey, Session: c.SessionToken, Until: c.Expires}, err
}
