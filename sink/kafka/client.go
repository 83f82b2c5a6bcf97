package kafka

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// client exchanges requests with brokers. Connections and SASL are kafka-go's; a
// connection carries one request at a time.
type client struct {
	transport *kafkago.Transport
	brokers   []string                 // as configured
	bootstrap atomic.Pointer[net.Addr] // those, and what was known when it was set
	seen      *Brokers
	throttle  throttle
	format    *kmsg.RequestFormatter
	clientID  string
	timeout   time.Duration
	topicIDs  bool         // to be asked for: brokers tell them since Metadata v10, in 2.8
	next      atomic.Int32 // correlation ids
	turn      atomic.Int32 // which broker ask tries
	known     atomic.Pointer[[]kmsg.MetadataResponseBroker]
	forgot    atomic.Int64 // when forgetLayout last did, in nanoseconds
	answered  atomic.Bool  // a broker has

	versions map[int16]int16 // the highest of each request, where brokers were asked; not changed any more
}

// at is the version of a request that is wanted, or the highest that brokers have. The
// caller does without what later ones have.
func (c *client) at(key kmsg.Key, wanted int16) int16 {
	if highest, ok := c.versions[key.Int16()]; ok {
		return min(wanted, highest)
	}
	return wanted
}

// layoutPause is the least time between two closings of all connections by forgetLayout.
const layoutPause = 500 * time.Millisecond

func newClient(c Config) (*client, error) {
	mechanism, err := c.SASL.mechanism()
	if err != nil {
		return nil, err
	}
	cl := &client{
		transport: &kafkago.Transport{
			Dial:           c.dialer(),
			DialTimeout:    10 * time.Second,
			IdleTimeout:    time.Minute,
			MetadataTTL:    leaderAge,  // an idle client asks for nothing: forgetLayout has it learn what has changed
			MetadataTopics: []string{}, // brokers only: topics are in our own table
			ClientID:       c.ClientID,
			SASL:           mechanism,
		},
		brokers:  c.Brokers,
		seen:     c.Seen,
		format:   kmsg.NewRequestFormatter(kmsg.FormatterClientID(c.ClientID)),
		clientID: c.ClientID,
		timeout:  c.RequestTimeout,
		throttle: throttle{log: c.Logger},
	}
	if cl.seen == nil {
		cl.seen = &Brokers{}
	}
	cl.aim()
	return cl, nil
}

// aim has the next connections made to the brokers configured and those known.
func (c *client) aim() {
	address := kafkago.TCP(c.seen.with(c.brokers)...)
	c.bootstrap.Store(&address)
}

func (c *client) close() { c.transport.CloseIdleConnections() }

// do sends req, at the version that is set in it, to a broker.
func (c *client) do(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, error) {
	resp, _, err := c.send(ctx, broker, req)
	return resp, err
}

// send is do, and says whether the broker may have seen the request.
func (c *client) send(ctx context.Context, broker int32, req kmsg.Request) (kmsg.Response, bool, error) {
	id := c.next.Add(1)
	resp := req.ResponseKind()
	resp.SetVersion(req.GetVersion())
	x := &exchange{
		broker: broker, key: req.Key(), correlation: id, response: resp,
		parts: [][]byte{c.format.AppendRequest(nil, req, id)},
	}
	sent, err := c.run(ctx, x)
	return resp, sent, err
}

// run carries out x within the request timeout. When it returns, x.parts is no
// longer read; sent says whether the broker may have seen the request.
func (c *client) run(ctx context.Context, x *exchange) (sent bool, err error) {
	if err := c.throttle.wait(ctx, x.broker); err != nil {
		return false, err
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	if err := c.roundTrip(ctx, x); err != nil {
		sent := x.abandon()
		if errors.Is(err, kafkago.BrokerNotAvailable) || !sent && errors.Is(err, context.DeadlineExceeded) {
			c.forgetLayout()
		}
		return sent, c.advised(err)
	}
	c.answered.Store(true)
	c.throttle.note(x.broker, x.response, time.Now())
	return true, nil
}

// advised adds what to look at to errors that do not say it.
func (c *client) advised(err error) error {
	switch {
	case errors.Is(err, io.EOF) && !c.answered.Load():
		return fmt.Errorf("%w: the broker closes the connection before it answers; does security.protocol say what this port speaks, TLS or SASL?", err)
	case refusesCertificate(err):
		return fmt.Errorf("%w: the broker wants a certificate of ours that it accepts; set ssl.keystore.location", err)
	}
	return err
}

// refusesCertificate reports whether the other side ended TLS for our certificate, or for
// want of one. Its alert has no type that could be asked for.
func refusesCertificate(err error) bool {
	alert, ok := errors.AsType[*net.OpError](err)
	return ok && alert.Op == "remote error" && strings.Contains(alert.Err.Error(), "certificate")
}

// roundTrip hands x to kafka-go, and once more when the connection was too old for it.
func (c *client) roundTrip(ctx context.Context, x *exchange) error {
	for {
		x.done = make(chan struct{})
		_, err := c.transport.RoundTrip(ctx, *c.bootstrap.Load(), x)
		if !errors.Is(err, errExpired) {
			return err
		}
		x.renew()
	}
}

// forgetLayout has kafka-go learn the brokers at once, when ours is one that it
// does not know yet or has moved, or when it waits for a connection that is silent.
func (c *client) forgetLayout() {
	now := time.Now().UnixNano()
	if last := c.forgot.Load(); now-last > int64(layoutPause) && c.forgot.CompareAndSwap(last, now) {
		c.aim()
		c.transport.CloseIdleConnections()
	}
}

// ask sends req to a broker that any of them can answer: one of those configured
// first, and after a failure the next one known.
func (c *client) ask(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	broker := anyBroker
	if known := c.known.Load(); known != nil && len(*known) > 0 {
		if i := int(c.turn.Load()) % (len(*known) + 1); i > 0 {
			broker = (*known)[i-1].NodeID
		}
	}
	resp, err := c.do(ctx, broker, req)
	if err != nil {
		c.turn.Add(1)
	}
	return resp, err
}

// metadata asks for topics by name; the response has each of them.
func (c *client) metadata(ctx context.Context, names []string) (*kmsg.MetadataResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.SetVersion(7)
	if c.topicIDs {
		req.SetVersion(c.at(kmsg.Metadata, 10))
	}
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all of them
	for _, name := range names {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	r, err := c.ask(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := r.(*kmsg.MetadataResponse)
	if len(resp.Brokers) == 0 || len(resp.Topics) != len(names) {
		c.turn.Add(1)
		return nil, kafkago.NetworkException // a broker that starts knows neither brokers nor topics
	}
	c.learn(resp)
	return resp, nil
}

// learn notes the brokers that may be asked when those configured are down.
func (c *client) learn(resp *kmsg.MetadataResponse) {
	brokers := resp.Brokers
	before := c.known.Swap(&brokers)
	c.seen.learn(resp)
	if before != nil && moved(*before, brokers) {
		c.forgetLayout()
	}
}

// moved tells whether a broker has another address than before.
func moved(before, now []kmsg.MetadataResponseBroker) bool {
	return slices.ContainsFunc(now, func(b kmsg.MetadataResponseBroker) bool {
		return slices.ContainsFunc(before, func(a kmsg.MetadataResponseBroker) bool {
			return a.NodeID == b.NodeID && (a.Host != b.Host || a.Port != b.Port)
		})
	})
}

// brokerList prints addresses for messages.
func brokerList(addrs []string) string { return strings.Join(addrs, ", ") }
