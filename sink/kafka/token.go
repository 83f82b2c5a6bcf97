package kafka

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	franz "github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/aws"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"cdcd/sink/login"
)

// tokenMechanism adapts franz-go's token-based SASL mechanisms to kafka-go, which lacks them.
type tokenMechanism struct {
	name  string
	start func(ctx context.Context, host string) (franz.Session, []byte, error)
}

// Name implements sasl.Mechanism.
func (m tokenMechanism) Name() string { return m.name }

// Start implements sasl.Mechanism.
func (m tokenMechanism) Start(ctx context.Context) (sasl.StateMachine, []byte, error) {
	at := sasl.MetadataFromContext(ctx)
	session, first, err := m.start(ctx, net.JoinHostPort(at.Host, strconv.Itoa(at.Port)))
	if errors.Is(err, login.ErrRefused) {
		err = fmt.Errorf("%w: %w", kafkago.SASLAuthenticationFailed, err)
	}
	return tokenSession{session}, first, err
}

type tokenSession struct{ franz.Session }

// Next implements sasl.StateMachine.
func (s tokenSession) Next(_ context.Context, challenge []byte) (bool, []byte, error) {
	done, answer, err := s.Challenge(challenge)
	if err != nil {
		err = fmt.Errorf("%w: the broker rejected the token%s", kafkago.SASLAuthenticationFailed, rejectionStatus(challenge))
	}
	return done, answer, err
}

// rejectionStatus returns the status of an RFC 7628 error response as a message suffix, or "".
func rejectionStatus(challenge []byte) string {
	var response struct{ Status string }
	if json.Unmarshal(challenge, &response) != nil || response.Status == "" {
		return ""
	}
	return ": " + response.Status
}

// oauthBearer returns the OAUTHBEARER mechanism.
func oauthBearer(from *login.OAuth) sasl.Mechanism {
	m := oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := from.Token(ctx)
		return oauth.Auth{Token: token, Extensions: from.Extensions}, err
	})
	return tokenMechanism{m.Name(), m.Authenticate}
}

// mskIAM returns the AWS_MSK_IAM mechanism, which signs a request for each broker.
func mskIAM(from *login.AWS) sasl.Mechanism {
	start := func(ctx context.Context, host string) (franz.Session, []byte, error) {
		return aws.ManagedStreamingIAM(func(ctx context.Context) (aws.Auth, error) {
			c, err := from.Credentials(ctx, regionOf(host))
			return aws.Auth{AccessKey: c.ID, SecretKey: c.Secret, SessionToken: c.Session, UserAgent: "cdcd"}, err
		}).Authenticate(ctx, host)
	}
	return tokenMechanism{"AWS_MSK_IAM", start}
}

// regionOf extracts the region from a broker address such as
// b-1.name.id.c2.kafka.REGION.amazonaws.com:9098.
func regionOf(host string) string {
	_, region, _ := strings.Cut(host, ".kafka.")
	region, _, _ = strings.Cut(region, ".")
	_, serverless, _ := strings.Cut(host, ".kafka-serverless.")
	serverless, _, _ = strings.Cut(serverless, ".")
	return cmp.Or(region, serverless)
}
