package pulsar

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/protobuf/encoding/protowire"

	"cdcd/internal/base/panics"
	"cdcd/sink/target"
)

// probe is a connection for requests that change nothing. The library cannot make them: it hides
// why a connection failed, cannot be canceled, and may create a topic when it counts the
// partitions.
type probe struct {
	address     string
	proxyTarget string
	conn        net.Conn
	in          *bufio.Reader
	tls         *tls.Config
	timeout     time.Duration

	version          string
	maxMessageSize   int
	readOnlyMetadata bool // the broker can count partitions without creating the topic
}

// dialProbe connects to all hosts of the service URL at once, so that an unresponsive one causes
// no delay, and keeps the first that accepts the credentials. Its error is classified.
func dialProbe(ctx context.Context, cfg *Config, tokens *tokenSource) (*probe, error) {
	if len(cfg.addresses) == 0 {
		return nil, target.Permanent(errors.New("no Pulsar broker is configured; set " + serviceURL))
	}
	tlsConfig, err := cfg.tls.load()
	if err != nil {
		return nil, classify("", err)
	}
	ctx, cancel := context.WithTimeout(ctx, cfg.client.ConnectionTimeout)
	defer cancel()
	var first atomic.Pointer[probe]
	var wg sync.WaitGroup
	errs := make([]error, len(cfg.addresses))
	for i, address := range cfg.addresses {
		wg.Go(func() {
			defer panics.Recover(ctx, &errs[i])
			p := &probe{address: address, proxyTarget: cfg.proxyTarget, tls: tlsConfig, timeout: cfg.client.OperationTimeout}
			switch errs[i] = p.connect(ctx, tokens); {
			case errs[i] != nil:
			case first.CompareAndSwap(nil, p):
				cancel()
			default:
				p.close()
			}
		})
	}
	wg.Wait()
	if p := first.Load(); p != nil {
		return p, nil
	}
	// An error with a specific fix explains more than another host's network error.
	i := max(0, slices.IndexFunc(errs, func(err error) bool { return chooseRemedy(err).fix != fixNetwork }))
	return nil, classify("", fmt.Errorf("connect to %s: %w", cfg.addresses[i], errs[i]))
}

func (p *probe) connect(ctx context.Context, tokens *tokenSource) (err error) {
	dialContext := new(net.Dialer).DialContext
	if p.tls != nil {
		dialContext = (&tls.Dialer{Config: p.tls}).DialContext
	}
	if p.conn, err = dialContext(ctx, "tcp", p.address); err != nil {
		return err
	}
	p.in = bufio.NewReader(p.conn)
	if err = p.authenticate(ctx, tokens); err != nil {
		p.close()
	}
	return err
}

// authenticate announces no features, so the broker strips its own metadata from entries, and closes
// the connection when the token expires instead of sending a challenge.
func (p *probe) authenticate(ctx context.Context, tokens *tokenSource) error {
	token, err := tokens.token(ctx)
	if err != nil {
		return fmt.Errorf("%w: %w", errCredentials, err)
	}
	const protocolVersion = 20
	request := protoMessage{}.
		withString(connectClientVersion, "cdcd").
		withString(connectAuthData, token).
		withNumber(connectProtocolVersion, protocolVersion).
		withString(connectAuthMethod, tokens.settings.method)
	if p.proxyTarget != "" {
		request = request.withString(connectProxyTarget, p.proxyTarget)
	}
	response, err := p.roundTrip(ctx, commandConnect, request, commandConnected)
	if err != nil {
		return err
	}
	p.version = string(response.bytes(connectedServerVersion))
	if p.maxMessageSize = int(response.number(connectedMaxMessageSize)); p.maxMessageSize <= 0 {
		p.maxMessageSize = 5 << 20 // the library's default
	}
	p.readOnlyMetadata = response.bytes(connectedFeatures).number(featureReadOnlyMetadata) == 1
	return nil
}

func (p *probe) close() { p.conn.Close() }

// roundTrip sends a request and returns its response. Only one request is pending at a time, so
// all use the id 0.
func (p *probe) roundTrip(ctx context.Context, kind protowire.Number, request protoMessage, want protowire.Number) (protoMessage, error) {
	ctx, cancel := context.WithTimeout(ctx, p.timeout)
	defer cancel()
	defer context.AfterFunc(ctx, p.close)()
	err := writeCommand(p.conn, kind, request)
	var body protoMessage
	if err == nil {
		body, _, err = p.receive(want)
	}
	if err != nil && ctx.Err() != nil {
		err = fmt.Errorf("no response: %w", ctx.Err())
	}
	return body, err
}

// receive waits for a command of one type. It answers pings, and discards unwanted messages.
func (p *probe) receive(want protowire.Number) (protoMessage, []byte, error) {
	for {
		kind, body, size, err := readCommand(p.in)
		switch {
		case err != nil:
		case kind == want:
			payload := make([]byte, size)
			_, err = io.ReadFull(p.in, payload)
			return body, payload, err
		case kind == commandError:
			err = cmp.Or(responseError(body, failureError), errProtocol)
		case kind == commandPing:
			err = writeCommand(p.conn, commandPong, nil)
		case kind == commandMessage:
			_, err = p.in.Discard(size)
		case kind == commandCloseConsumer:
			err = errReaderClosed
		default:
			err = errProtocol
		}
		if err != nil {
			return nil, nil, err
		}
	}
}

// responseError returns the error in a response's field, if any. Its message is the next field.
func responseError(response protoMessage, field protowire.Number) error {
	if response.find(field) == nil {
		return nil
	}
	return serverError(errorName(response.number(field)), string(response.bytes(field+1)))
}

// countPartitions returns 0 for an unpartitioned topic. It requires p.readOnlyMetadata.
func (p *probe) countPartitions(ctx context.Context, topic string) (int, error) {
	request := protoMessage{}.withString(metadataTopic, topic).withNumber(metadataRequestID, 0).withNumber(metadataAutoCreation, 0)
	response, err := p.roundTrip(ctx, commandMetadata, request, commandMetadataResponse)
	if err != nil {
		return 0, err
	}
	return int(response.number(metadataPartitions)), responseError(response, metadataError)
}
