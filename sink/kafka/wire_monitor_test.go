package kafka

import (
	"context"
	"encoding/binary"
	"net"
	"sync"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// wireMonitor parses a sink's traffic and checks the pipelining rules on the wire. It can also
// withhold Produce requests until a partition's window is full, and then inject a fault.
type wireMonitor struct {
	t *testing.T

	mu         sync.Mutex // guards the following fields, and those of every monitoredConn
	partitions map[partitionName]*wireState
	ending     bool // an EndTxn request is in flight
	requests   map[kmsg.Key]int
	batches    map[string][]kmsg.RecordBatch // by topic, without the records
	fault      func(c *monitoredConn)        // nil once it has been injected
	faultTopic string
}

type partitionName struct {
	topic string
	index int32
}

type wireState struct {
	conn     *monitoredConn
	inFlight int
	owner    producer
	accepted bool // a batch of this producer and transaction was acknowledged
	retry    bool // the batch with the sequence number oldest failed, and has not been resent
	oldest   int32
}

type wireRequest struct {
	request   kmsg.Request
	sequences map[partitionName]int32
}

type monitoredConn struct {
	net.Conn
	m                    *wireMonitor
	out, in, withheld    []byte
	pending              []wireRequest
	loseResponses, ended bool
}

func newWireMonitor(t *testing.T) *wireMonitor {
	t.Helper()
	return &wireMonitor{
		t: t, partitions: map[partitionName]*wireState{}, requests: map[kmsg.Key]int{}, batches: map[string][]kmsg.RecordBatch{},
	}
}

// atFullWindow calls fault once, when a partition of the topic has maxBatchesInFlight batches
// that the broker has not received yet. The test fails if that never happens.
func (m *wireMonitor) atFullWindow(topic string, fault func(*monitoredConn)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.fault, m.faultTopic = fault, topic
	m.t.Cleanup(func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.fault != nil {
			m.t.Error("no partition had a full window")
		}
	})
}

func (m *wireMonitor) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := (&net.Dialer{}).DialContext(ctx, network, address)
	return &monitoredConn{Conn: conn, m: m}, err
}

// takeFrame removes the first complete frame from buf. It returns nil if there is none.
func takeFrame(buf *[]byte) (frame []byte) {
	if len(*buf) >= 4 {
		if n := 4 + int(binary.BigEndian.Uint32(*buf)); n <= len(*buf) {
			frame, *buf = (*buf)[:n], (*buf)[n:]
		}
	}
	return frame
}

func (c *monitoredConn) Write(b []byte) (int, error) {
	ready, err := c.observeWrite(b)
	if len(ready) > 0 {
		_, err = c.Conn.Write(ready)
	}
	return len(b), err
}

// observeWrite returns the bytes to forward to the broker.
func (c *monitoredConn) observeWrite(b []byte) (ready []byte, err error) {
	m := c.m
	m.mu.Lock()
	defer m.mu.Unlock()
	if c.ended {
		return nil, net.ErrClosed
	}
	c.out = append(c.out, b...)
	for frame := takeFrame(&c.out); frame != nil; frame = takeFrame(&c.out) {
		c.withheld = append(c.withheld, frame...)
		c.observeRequest(frame[4:])
	}
	if p := m.partitions[partitionName{m.faultTopic, 0}]; m.fault != nil && p != nil && p.conn == c && p.accepted && p.inFlight > 0 {
		if p.inFlight < maxBatchesInFlight {
			return nil, nil
		}
		m.fault(c)
		m.fault = nil
	}
	ready, c.withheld = c.withheld, nil
	return ready, nil
}

func (c *monitoredConn) observeRequest(frame []byte) {
	key := kmsg.Key(binary.BigEndian.Uint16(frame))
	r := wireRequest{request: key.Request(), sequences: map[partitionName]int32{}}
	r.request.SetVersion(int16(binary.BigEndian.Uint16(frame[2:])))
	c.pending = append(c.pending, r)
	c.m.requests[key]++
	switch req := r.request.(type) {
	case *kmsg.EndTxnRequest:
		c.m.ending = true
		for name, p := range c.m.partitions {
			p.accepted = false
			if p.inFlight > 0 || (p.retry && req.Commit) {
				c.m.t.Errorf("%v: EndTxn with %d batches in flight; retry pending: %t", name, p.inFlight, p.retry)
			}
		}
	case *kmsg.ProduceRequest:
		c.m.decode(req, frame[10+binary.BigEndian.Uint16(frame[8:]):])
		for _, t := range req.Topics {
			for _, p := range t.Partitions {
				name := partitionName{t.Topic, p.Partition}
				r.sequences[name] = c.observeBatch(name, p.Records)
			}
		}
	}
}

func (m *wireMonitor) decode(message interface {
	IsFlexible() bool
	ReadFrom(body []byte) error
}, body []byte,
) {
	if message.IsFlexible() {
		body = body[1:] // the header's empty tag section
	}
	if err := message.ReadFrom(body); err != nil {
		m.t.Error(err)
	}
}

func (c *monitoredConn) observeBatch(name partitionName, records []byte) (sequence int32) {
	m := c.m
	var b kmsg.RecordBatch
	if err := b.ReadFrom(records); err != nil {
		m.t.Error(err)
	}
	b.Records = nil
	m.batches[name.topic] = append(m.batches[name.topic], b)
	if m.partitions[name] == nil {
		m.partitions[name] = &wireState{}
	}
	p := m.partitions[name]
	if owner := (producer{b.ProducerID, b.ProducerEpoch}); owner != p.owner {
		p.owner, p.accepted, p.retry = owner, false, false
	}
	switch {
	case m.ending:
		m.t.Errorf("%v: Produce during EndTxn", name)
	case p.inFlight == 0:
		// A later batch may have been selected before the sink saw the error.
		if p.retry && b.FirstSequence == p.oldest {
			p.retry, p.accepted = false, false
		}
	case p.conn != c:
		m.t.Errorf("%v: batches in flight on two connections", name)
	case !p.accepted:
		m.t.Errorf("%v: a first or retried batch was not sent alone", name)
	case p.inFlight == maxBatchesInFlight:
		m.t.Errorf("%v: more than %d batches in flight", name, maxBatchesInFlight)
	case p.retry && b.FirstSequence == p.oldest:
		m.t.Errorf("%v: a retry before all responses arrived", name)
	}
	p.conn = c
	p.inFlight++
	return b.FirstSequence
}

func (c *monitoredConn) Read(b []byte) (int, error) {
	for {
		n, err := c.Conn.Read(b)
		switch lost, more := c.observeRead(b[:n]); {
		case err != nil || !lost:
			return n, err
		case !more:
			_ = c.Close()
		}
	}
}

// observeRead reports whether b must be discarded, and whether more responses are expected.
func (c *monitoredConn) observeRead(b []byte) (lost, more bool) {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	c.in = append(c.in, b...)
	for frame := takeFrame(&c.in); frame != nil && !c.ended; frame = takeFrame(&c.in) {
		succeeded := map[partitionName]bool{}
		if resp, ok := c.pending[0].request.ResponseKind().(*kmsg.ProduceResponse); ok && !c.loseResponses {
			c.m.decode(resp, frame[8:])
			for _, t := range resp.Topics {
				for _, p := range t.Partitions {
					succeeded[partitionName{t.Topic, p.Partition}] = p.ErrorCode == 0
				}
			}
		}
		c.finishOldest(succeeded)
	}
	return c.loseResponses, len(c.pending) > 0
}

func (c *monitoredConn) finishOldest(succeeded map[partitionName]bool) {
	r := c.pending[0]
	c.pending = c.pending[1:]
	if r.request.Key() == kmsg.EndTxn.Int16() {
		c.m.ending = false
	}
	for name, sequence := range r.sequences {
		p := c.m.partitions[name]
		p.inFlight--
		p.accepted = p.accepted || succeeded[name]
		if !succeeded[name] && !p.retry {
			p.retry, p.oldest = true, sequence
		}
	}
}

func (c *monitoredConn) Close() error {
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	for c.ended = true; len(c.pending) > 0; {
		c.finishOldest(nil)
	}
	return c.Conn.Close()
}
