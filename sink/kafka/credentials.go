package kafka

import (
	"context"
	"errors"
	"net"
	"slices"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/segmentio/kafka-go/sasl"

	"cdcd/internal/base/relogin"
)

// WithReload returns s with a function that resolves its references again. All clients that use the result call
// that function after a refused login, and share the delay before the next one.
func (s SASL) WithReload(reload func() (SASL, error)) SASL {
	if !slices.Contains([]string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"}, s.Mechanism) {
		return s // the others renew their credentials by themselves
	}
	configured := s
	s.keeper = relogin.New(func() (SASL, error) {
		now, err := reload()
		if err == nil && now.Mechanism != configured.Mechanism { // open clients keep announcing the old one
			return configured, errors.New("sasl.mechanism has changed")
		}
		return now, err
	}, SASL.hasSameCredentials)
	return s
}

func (s SASL) hasSameCredentials(other SASL) bool {
	if a, b := s.OAuth, other.OAuth; a != nil && b != nil {
		return a.URL == b.URL && a.ID == b.ID && a.Secret == b.Secret
	}
	return s.User == other.User && s.Password == other.Password
}

// anyServer is the keeper's name for the brokers, which share their accounts.
const anyServer = ""

// currentMechanism logs in with the newest credentials.
type currentMechanism struct{ configured SASL }

// Name implements sasl.Mechanism.
func (m currentMechanism) Name() string { return m.configured.Mechanism }

// Start implements sasl.Mechanism.
func (m currentMechanism) Start(ctx context.Context) (sasl.StateMachine, []byte, error) {
	mechanism, err := m.configured.current().NewMechanism()
	if err != nil {
		return nil, nil, err
	}
	return mechanism.Start(ctx)
}

func (s SASL) current() SASL { return s.keeper.Current(s) }

// dialUnlessDelayed opens no connection while a refused login delays the next one.
func (c Config) dialUnlessDelayed(ctx context.Context, network, address string) (net.Conn, error) {
	if _, err := c.SASL.keeper.Prepare(ctx, anyServer, c.SASL); err != nil {
		return nil, err
	}
	return c.DialBroker(ctx, network, address)
}

// replaceRefused reports whether err is a refused login, and the credentials have been replaced since.
func (s SASL) replaceRefused(ctx context.Context, used SASL, err error) bool {
	return errors.Is(err, kafkago.SASLAuthenticationFailed) && s.keeper.Refused(ctx, anyServer, used, err)
}

// Renew returns newer settings with the reload function and the delay of s.
func (s SASL) Renew(now SASL) SASL {
	if now.Mechanism == s.Mechanism {
		s.keeper.Set(now)
		now.keeper = s.keeper
	}
	return now
}
