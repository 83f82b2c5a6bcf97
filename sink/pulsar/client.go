package pulsar

import (
	"context"
	"strings"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/auth"
	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"

	"cdcd/internal/base/panics"
)

// client is the library's client for one session.
type client struct {
	pulsar.Client
	maxMessageSize int // the broker's limit in bytes
	tokens         *tokenSource
	stopLogins     context.CancelFunc
}

// dial verifies that a broker accepts the credentials, and returns a client without a memory
// limit. onSendError, unless nil, receives each rejection of a message: after some of them, the
// library never calls the message's callback.
func dial(ctx context.Context, cfg Config, logger *zap.Logger, onSendError func(error)) (*client, error) {
	tokens := &tokenSource{settings: cfg.auth}
	p, err := dialProbe(ctx, &cfg, tokens)
	if err != nil {
		return nil, err
	}
	p.close()

	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	o := cfg.client
	// The library would rotate lookups among all hosts, and time out on an unresponsive one.
	scheme, _, _ := strings.Cut(cfg.ServiceURL, "://")
	o.URL, o.TLSConfig = scheme+"://"+p.address, p.tls
	o.MemoryLimitBytes = -1
	o.MetricsRegisterer, o.MetricsCardinality = prometheus.NewRegistry(), pulsar.MetricsCardinalityNone
	o.Logger = newClientLogger(logger, onSendError)
	o.Authentication = &authProvider{auth.NewAuthDisabled(), cfg.auth.method, func() (token string, err error) {
		defer panics.Recover(ctx, &err)
		if ctx.Err() != nil {
			return "", ctx.Err()
		}
		return tokens.token(ctx)
	}}
	c, err := pulsar.NewClient(o)
	if err != nil {
		cancel()
		return nil, classify("", err)
	}
	return &client{c, p.maxMessageSize, tokens, cancel}, nil
}

// Close also fails every later handshake. The library retries pending requests after Close, and
// would never close the connections that they open.
func (c *client) Close() {
	c.stopLogins()
	c.Client.Close()
}

// authProvider passes credentials to the library, which asks for them for each connection and
// when the broker reports that they have expired.
type authProvider struct {
	auth.Provider
	method string
	token  func() (string, error)
}

func (a *authProvider) Name() string { return a.method }

func (a *authProvider) GetData() ([]byte, error) {
	token, err := a.token()
	return []byte(token), err
}
