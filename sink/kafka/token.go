package kafka

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"
	franz "github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/oauth"

	"cdcd/sink/login"
	"cdcd/sink/target"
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
	session, first, err := m.start(ctx, sasl.MetadataFromContext(ctx).Host)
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
		message, err := from.SignLogin(ctx, host)
		if err != nil && !errors.Is(err, login.ErrRefused) {
			err = target.Retryable("sink", err)
		}
		return mskSession{}, message, err
	}
	return tokenMechanism{"AWS_MSK_IAM", start}
}

type mskSession struct{}

// Challenge implements franz.Session. A broker confirms the login with a request ID.
func (mskSession) Challenge(response []byte) (bool, []byte, error) {
	if len(response) == 0 {
		return false, nil, errors.New("empty response")
	}
	return true, nil, nil
}
