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

// tokenMechanism has franz-go's mechanisms, of which kafka-go has no counterpart, log in for
// kafka-go.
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
		err = fmt.Errorf("%w: the broker does not accept it%s", kafkago.SASLAuthenticationFailed, refusedFor(challenge))
	}
	return done, answer, err
}

// refusedFor is why a broker does not accept a token, as RFC 7628 has it.
func refusedFor(challenge []byte) string {
	var told struct{ Status string }
	if json.Unmarshal(challenge, &told) != nil || told.Status == "" {
		return ""
	}
	return ": " + told.Status
}

// bearer logs in with a token.
func bearer(from *login.OAuth) sasl.Mechanism {
	m := oauth.Oauth(func(ctx context.Context) (oauth.Auth, error) {
		token, err := from.Token(ctx)
		return oauth.Auth{Token: token, Extensions: from.Extensions}, err
	})
	return tokenMechanism{m.Name(), m.Authenticate}
}

// mskIAM logs in with a request that is signed for the broker.
func mskIAM(from *login.AWS) sasl.Mechanism {
	start := func(ctx context.Context, host string) (franz.Session, []byte, error) {
		return aws.ManagedStreamingIAM(func(ctx context.Context) (aws.Auth, error) {
			c, err := from.Credentials(ctx, regionOf(host))
			return aws.Auth{AccessKey: c.ID, SecretKey: c.Secret, SessionToken: c.Session, UserAgent: "cdcd"}, err
		}).Authenticate(ctx, host)
	}
	return tokenMechanism{"AWS_MSK_IAM", start}
}

// regionOf reads the region from a broker's name, as b-1.name.id.c2.kafka.REGION.amazonaws.com:9098.
func regionOf(host string) string {
	_, region, _ := strings.Cut(host, ".kafka.")
	region, _, _ = strings.Cut(region, ".")
	_, serverless, _ := strings.Cut(host, ".kafka-serverless.")
	serverless, _, _ = strings.Cut(serverless, ".")
	return cmp.Or(region, serverless)
}
