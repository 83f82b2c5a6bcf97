package topic

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/base/throttle"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/retry"
	"cdcd/sink/kafka"
)

// maxResponse is kgo's upper limit. A broker returns at least one batch, whatever its size.
const maxResponse = 1 << 30

// Config holds the settings of a [Client].
type Config struct {
	Kafka kafka.Config
	Store objectstore.Config // the store of large values, if it has a URL
	// Timeout limits each request with its retries, and the wait for an open transaction. The
	// default is one minute.
	Timeout time.Duration
	// BytesPerSecond limits the bytes received from Kafka and the store. Zero means unlimited.
	BytesPerSecond int64
}

// Client reads topics. It is safe for concurrent use.
type Client struct {
	config   Config
	kafka    *kgo.Client
	store    objectstore.Store // nil if none is configured
	limiter  *throttle.Limiter
	decoders sync.Pool // contains *batchDecoder

	mu      sync.Mutex
	layouts map[string]layout // by topic name
}

// Open returns a client. It connects at the first request.
func Open(ctx context.Context, config Config) (*Client, error) {
	config.Timeout = cmp.Or(config.Timeout, time.Minute)
	options, err := loginOptions(config.Kafka)
	if err != nil {
		return nil, err
	}
	c := &Client{
		config:   config,
		limiter:  throttle.New(throttle.Limits{Bytes: config.BytesPerSecond}),
		decoders: sync.Pool{New: func() any { return newBatchDecoder() }},
		layouts:  map[string]layout{},
	}
	c.kafka, err = kgo.NewClient(append(options,
		kgo.BrokerMaxReadBytes(maxResponse),
		kgo.DisableClientMetrics(),
		kgo.MetadataMinAge(100*time.Millisecond),
		// A connection's handshake ignores the request's context, so this must respect Timeout too.
		kgo.RequestTimeoutOverhead(min(max(config.Kafka.RequestTimeout, 15*time.Second), max(config.Timeout, time.Second))),
		kgo.RequestRetries(0), // retryRequest retries, and keeps the cause of a timeout
	)...)
	if err != nil {
		return nil, fmt.Errorf("configure the Kafka consumer: %w", err)
	}
	if config.Store.URL != "" {
		if c.store, err = objectstore.Open(ctx, config.Store, s3store.Driver{}); err != nil {
			c.kafka.Close()
			return nil, err
		}
	}
	return c, nil
}

// Close closes the client's connections.
func (c *Client) Close() {
	c.kafka.Close()
	if c.store != nil {
		_ = c.store.Close() // nothing was written
	}
}

// retryRequest calls request until it succeeds, fails permanently or times out.
func (c *Client) retryRequest(ctx context.Context, request func(context.Context) error) error {
	limited, cancel := context.WithTimeout(ctx, c.config.Timeout)
	defer cancel()
	var cause error
	backoff := retry.Backoff{Min: 20 * time.Millisecond, Max: time.Second}
	err := backoff.Do(limited, func() (bool, error) {
		err := request(limited)
		if cause == nil || limited.Err() == nil {
			cause = err
		}
		return err != nil && isTransient(err), err
	})
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case limited.Err() != nil:
		return fmt.Errorf("timed out after %s: %w; check Kafka at %s, or increase --timeout", c.config.Timeout, cause, strings.Join(c.config.Kafka.Brokers, ","))
	case errors.Is(err, kerr.TopicAuthorizationFailed):
		return fmt.Errorf("%s: grant the connector's Kafka user the ACL Read on the topic", kerr.TopicAuthorizationFailed.Message)
	}
	return err
}

func isTransient(err error) bool {
	if code, ok := errors.AsType[*kerr.Error](err); ok {
		return code.Retriable
	}
	_, untrusted := errors.AsType[*tls.CertificateVerificationError](err)
	return !untrusted && !errors.Is(err, kafkago.SASLAuthenticationFailed) && !errors.Is(err, ErrMissing) && !errors.Is(err, errRecreated)
}

// limitRate waits until the rate limit allows the bytes that were just received.
func (c *Client) limitRate(ctx context.Context, received int) error {
	c.limiter.Settle(c.limiter.Reserve(0, throttle.Usage{}), throttle.Usage{Bytes: received})
	_, err := c.limiter.Acquire(ctx, 0, throttle.Usage{}, nil)
	return err
}
