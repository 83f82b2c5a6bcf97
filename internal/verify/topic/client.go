package topic

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"cdcd/internal/base/throttle"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/sink/kafka"
)

// Config holds the settings of a [Client].
type Config struct {
	Kafka kafka.Config
	Store objectstore.Config // the store of large values, if it has a URL
	// Timeout limits each request with its retries, and the wait for an open transaction. The
	// default is one minute.
	Timeout time.Duration
	// BytesPerSecond limits the bytes received from Kafka and the store. Zero means unlimited.
	BytesPerSecond int64
	// Pace, unless nil, is called after each response, and may delay the next request.
	Pace func(context.Context) error
	// Interactive adds the flags of cdcd verify to the errors that they can fix.
	Interactive bool
}

// Client reads topics. It is safe for concurrent use.
type Client struct {
	config  Config
	kafka   *kafka.Consumer
	store   objectstore.Store // nil if none is configured
	limiter *throttle.Limiter
}

// Open returns a client. It connects at the first request.
func Open(ctx context.Context, config Config) (*Client, error) {
	config.Timeout = cmp.Or(config.Timeout, time.Minute)
	config.Kafka.ClientID = cmp.Or(config.Kafka.ClientID, "cdcd") + "-verify"
	config.Kafka.RequestTimeout = max(config.Kafka.RequestTimeout, 15*time.Second)
	consumer, err := kafka.NewConsumer(config.Kafka, config.Timeout)
	if err != nil {
		return nil, fmt.Errorf("cannot configure the Kafka consumer: %w", err)
	}
	if config.Interactive {
		consumer.TimeoutHint, consumer.TruncatedHint = ", or increase --timeout", ", so run the command with --restart"
	}
	c := &Client{config: config, kafka: consumer, limiter: throttle.New(throttle.Limits{Bytes: config.BytesPerSecond})}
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

// Reset prepares the client for another verification; see [kafka.Consumer.Reset].
func (c *Client) Reset() { c.kafka.Reset() }

// SetRate replaces Config.BytesPerSecond.
func (c *Client) SetRate(bytesPerSecond int64) { c.limiter.Set(throttle.Limits{Bytes: bytesPerSecond}) }

// limitRate waits until the rate limit allows the bytes that were just received.
func (c *Client) limitRate(ctx context.Context, received int) error {
	c.limiter.Settle(c.limiter.Reserve(0, throttle.Usage{}), throttle.Usage{Bytes: received})
	_, err := c.limiter.Acquire(ctx, 0, throttle.Usage{}, nil)
	if err != nil || c.config.Pace == nil {
		return err
	}
	return c.config.Pace(ctx)
}
