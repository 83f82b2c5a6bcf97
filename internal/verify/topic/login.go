package topic

import (
	"cmp"
	"context"
	"net"
	"time"

	kafkasasl "github.com/segmentio/kafka-go/sasl"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"cdcd/sink/kafka"
)

// loginTimeout limits a TLS handshake, and a request for a token.
const loginTimeout = 10 * time.Second

// loginOptions makes kgo connect with the sink's own TLS and SASL code.
func loginOptions(config kafka.Config) ([]kgo.Opt, error) {
	options := []kgo.Opt{
		kgo.SeedBrokers(config.Brokers...),
		kgo.ClientID(cmp.Or(config.ClientID, "cdcd") + "-verify"),
		kgo.Dialer(func(ctx context.Context, network, address string) (net.Conn, error) {
			ctx, cancel := context.WithTimeout(ctx, loginTimeout)
			defer cancel()
			return config.DialBroker(ctx, network, address)
		}),
	}
	mechanism, err := config.SASL.NewMechanism()
	if mechanism != nil {
		options = append(options, kgo.SASL(sinkMechanism{mechanism}))
	}
	return options, err
}

// sinkMechanism adapts a kafka-go mechanism to kgo.
type sinkMechanism struct{ kafkasasl.Mechanism }

// Authenticate implements sasl.Mechanism.
func (m sinkMechanism) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	limited, cancel := context.WithTimeout(ctx, loginTimeout)
	defer cancel()
	state, first, err := m.Start(kafkasasl.WithMetadata(limited, &kafkasasl.Metadata{Host: host}))
	return sessionFunc(func(challenge []byte) (bool, []byte, error) { return state.Next(ctx, challenge) }), first, err
}

type sessionFunc func(challenge []byte) (done bool, response []byte, err error)

// Challenge implements sasl.Session.
func (f sessionFunc) Challenge(challenge []byte) (bool, []byte, error) { return f(challenge) }
