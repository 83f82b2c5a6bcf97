package proxy

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// maxFrame is Kafka's request size limit, socket.request.max.bytes.
const maxFrame = 100 << 20

// Sizes in bytes of the leading fields of a Kafka frame. Every frame starts with its length. A
// request header holds the API key, API version and correlation ID. A response header holds
// only the correlation ID.
const (
	lengthSize         = 4
	requestHeaderSize  = 8
	responseHeaderSize = 4
)

// call is a request that waits for its response.
type call struct {
	key      kmsg.Key
	version  int16
	received time.Time
	refusals map[string]refusal // by topic; see imitation.editCreation
}

// framer splits the traffic of one connection into Kafka requests and responses (frames).
type framer struct {
	kafka  *Kafka
	broker int        // its index
	mu     sync.Mutex // guards calls
	// calls holds the unanswered requests by correlation ID. A Produce request with acks=0 gets
	// no response, so its entry is never removed.
	calls map[int32]call
}

func newFramer(k *Kafka, broker int) *framer {
	return &framer{kafka: k, broker: broker, calls: map[int32]call{}}
}

var _ splitter = (*framer)(nil).next

// next reads one Kafka request or response, and adds it to the counts that [Kafka.Frames]
// reports.
func (f *framer) next(d Direction, from *bufio.Reader) (message, error) {
	frame, err := readFrame(from)
	if err != nil {
		return message{}, err
	}
	m, err := f.processFrame(d, frame)
	if err == nil {
		f.kafka.holds.countFrame(m.kind)
	}
	return m, err
}

// readFrame returns a frame, including its length prefix.
func readFrame(from io.Reader) ([]byte, error) {
	var length [lengthSize]byte
	if _, err := io.ReadFull(from, length[:]); err != nil {
		return nil, err
	}
	n := binary.BigEndian.Uint32(length[:])
	if n < responseHeaderSize || n > maxFrame {
		return nil, fmt.Errorf("%w: length %d is out of range", errMalformed, n)
	}
	frame := append(make([]byte, 0, lengthSize+n), length[:]...)[:lengthSize+n]
	_, err := io.ReadFull(from, frame[lengthSize:])
	return frame, err
}

// processFrame determines the API key of a Kafka request or response. For a response, it also
// counts error codes and rewrites broker addresses.
func (f *framer) processFrame(d Direction, frame []byte) (message, error) {
	if d == Request {
		return f.recordRequest(frame)
	}
	c, ok := f.takeCall(int32(binary.BigEndian.Uint32(frame[lengthSize:])))
	if !ok {
		return message{}, fmt.Errorf("%w: response without a matching request", errMalformed)
	}
	f.kafka.tracer.record(c, f.broker)
	if err := f.kafka.errorCounts.countErrors(c, frame); err != nil {
		return message{}, err
	}
	frame, err := f.kafka.rewriteResponse(c, frame)
	if err == nil {
		frame, err = f.kafka.imitation.Load().editResponse(c, frame)
	}
	return message{kind: kind{c.key, d}, bytes: frame}, err
}

// recordRequest stores the API key and version, which are needed to parse the response.
func (f *framer) recordRequest(frame []byte) (message, error) {
	if len(frame) < lengthSize+requestHeaderSize {
		return message{}, fmt.Errorf("%w: a request of %d bytes", errMalformed, len(frame)-lengthSize)
	}
	h := frame[lengthSize:]
	c := call{key: kmsg.Key(binary.BigEndian.Uint16(h)), version: int16(binary.BigEndian.Uint16(h[2:])), received: time.Now()}
	frame, err := f.kafka.imitation.Load().editRequest(&c, frame)
	if err != nil {
		return message{}, err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.calls[int32(binary.BigEndian.Uint32(h[4:]))] = c
	return message{kind: kind{c.key, Request}, bytes: frame}, nil
}

// takeCall removes and returns the request with the given correlation ID.
func (f *framer) takeCall(correlation int32) (call, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	c, ok := f.calls[correlation]
	delete(f.calls, correlation)
	return c, ok
}
