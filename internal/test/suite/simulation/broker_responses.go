package simulation

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// responseEditor reports errors for requests that kfake has applied. It is safe for concurrent use.
type responseEditor struct {
	mu    sync.Mutex
	fault brokerError
	left  int
	until time.Time
	onHit func()
}

// replaceCodes puts an error into the next responses of one kind.
func (e *responseEditor) replaceCodes(fault brokerError, responses int, onHit func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.fault, e.left, e.until, e.onHit = fault, responses, time.Now().Add(errorPeriod), onHit
}

// edit returns the frame to send in response to a request.
func (e *responseEditor) edit(request requestHeader, frame []byte) []byte {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.left == 0 || request.key != e.fault.request || time.Now().After(e.until) {
		return frame
	}
	e.left--
	e.onHit()
	response, header := request.key.Response(), 8 // the size and the correlation ID
	response.SetVersion(request.version)
	if response.IsFlexible() {
		header++
	}
	check(response.ReadFrom(frame[header:]))
	setErrorCode(response, e.fault.err.Code)
	frame = response.AppendTo(bytes.Clone(frame[:header]))
	binary.BigEndian.PutUint32(frame, uint32(len(frame)-4))
	return frame
}

// setErrorCode turns successes into errors. Of a produce request, only the first partition of each topic fails.
func setErrorCode(response kmsg.Response, code int16) {
	switch r := response.(type) {
	case *kmsg.ProduceResponse:
		for _, t := range r.Topics {
			t.Partitions[0].ErrorCode = cmp.Or(t.Partitions[0].ErrorCode, code)
		}
	case *kmsg.AddPartitionsToTxnResponse:
		for _, t := range r.Topics {
			for i, p := range t.Partitions {
				t.Partitions[i].ErrorCode = cmp.Or(p.ErrorCode, code)
			}
		}
	case *kmsg.InitProducerIDResponse:
		r.ErrorCode, r.ProducerID, r.ProducerEpoch = cmp.Or(r.ErrorCode, code), -1, -1
	case *kmsg.EndTxnResponse:
		r.ErrorCode, r.ProducerID, r.ProducerEpoch = cmp.Or(r.ErrorCode, code), -1, -1
	}
}

// editedListener passes the responses of its connections to an editor.
type editedListener struct {
	net.Listener
	editor *responseEditor
}

func (l editedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &editedConn{Conn: conn, editor: l.editor, requests: make(chan requestHeader, 2)}, nil // kfake reads one request ahead
}

type requestHeader struct {
	key     kmsg.Key
	version int16
}

// editedConn relies on kfake to read the size and then the rest of a request, and to write whole responses.
type editedConn struct {
	net.Conn
	editor   *responseEditor
	requests chan requestHeader // those without a response
}

func (c *editedConn) Read(b []byte) (int, error) {
	n, err := io.ReadFull(c.Conn, b)
	if n > 4 {
		c.requests <- requestHeader{kmsg.Key(binary.BigEndian.Uint16(b)), int16(binary.BigEndian.Uint16(b[2:]))}
	}
	return n, err
}

func (c *editedConn) Write(frame []byte) (int, error) {
	_, err := c.Conn.Write(c.editor.edit(<-c.requests, frame))
	return len(frame), err
}
