package combination

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const partitions = 97 // partitions per topic

const deadLetterTopic = "dead-letters"

// record is a copy of a record that the pipeline wrote. A nil key or value is a Kafka null.
type record struct {
	topic      string
	key, value []byte
	headers    []header
	partition  int
	keyed      bool // the key selects the partition
	timestamp  int64
}

type header struct {
	name  string
	value []byte
}

func (r *record) headerValue(name string) []byte {
	for _, h := range r.headers {
		if h.name == name {
			return h.value
		}
	}
	return nil
}

func (r *record) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "topic %s, partition %d, timestamp %d\n  key   %s\n  value %s", r.topic, r.partition, r.timestamp, abbreviate(r.key), abbreviate(r.value))
	for _, h := range r.headers {
		fmt.Fprintf(&b, "\n  header %s: %s", h.name, abbreviate(h.value))
	}
	return b.String()
}

// abbreviate quotes a record key or value for a message. It omits the "schema" field of JSON.
func abbreviate(b []byte) string {
	if b == nil {
		return "null"
	}
	if i := bytes.Index(b, []byte(`},"payload":`)); i >= 0 && bytes.HasPrefix(b, []byte(`{"schema":`)) {
		b = b[i+2:]
	}
	return fmt.Sprintf("%#q", b)
}

// checkpoint is a committed connector state, from which a test can restart the connector.
type checkpoint struct {
	state     event.State
	records   int  // number of records written before the commit
	streaming bool // the connector had started to read the binlog
}

// splitPoint is a point inside a source transaction at which the sink may commit. The events
// field counts the binlog row events before that point.
type splitPoint struct {
	transaction string
	events      int
}

// Sink is an in-memory [target.Writer]. It can also commit in the middle of a source
// transaction.
type Sink struct {
	records     []record
	checkpoints []checkpoint
	splits      map[splitPoint]bool
	streaming   bool
	parts       []byte // the start of an unfinished large value
}

// Append copies the records of a batch. For a malformed record that would crash a real sink, it
// returns an error that the test treats as a panic.
func (s *Sink) Append(_ context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		if r.Topic == nil {
			return fmt.Errorf("%s: the sink received a record without a topic", panicPrefix)
		}
		headers, ok := parseHeaders(bytes.Clone(r.Headers))
		if !ok {
			return fmt.Errorf("%s: the sink received malformed headers %q", panicPrefix, r.Headers)
		}
		partition, _ := r.Partition(partitions)
		key := bytes.Clone(b.Key(i))
		if r.Topic.Name == deadLetterTopic {
			key = nil // the key is random, and does not select the partition
		}
		s.records = append(s.records, record{
			topic: r.Topic.Name, key: key, value: bytes.Clone(b.Value(i)), headers: headers, timestamp: r.Timestamp,
			partition: partition, keyed: key != nil && !r.Pinned,
		})
		if err := s.restoreLargeValue(); err != nil {
			return fmt.Errorf("%s: %w", panicPrefix, err)
		}
	}
	return nil
}

// restoreLargeValue replaces the last record with the original if it is a reference or a last
// part, and removes any other part.
func (s *Sink) restoreLargeValue() (err error) {
	r := &s.records[len(s.records)-1]
	index, _ := strconv.Atoi(string(r.headerValue("cdcd.chunk.index")))
	switch count := string(r.headerValue("cdcd.chunk.count")); {
	case r.headerValue("cdcd.reference") != nil:
		r.headers = r.headers[:len(r.headers)-2]
		r.value, err = os.ReadFile(strings.TrimPrefix(string(r.value), "file://"))
	case count == strconv.Itoa(index+1):
		r.headers, r.value, s.parts = r.headers[:len(r.headers)-5], slices.Concat(s.parts, r.value), nil
	case count != "":
		s.parts, s.records = append(s.parts, r.value...), s.records[:len(s.records)-1]
	}
	return err
}

// Commit saves the connector state as a point that the test can restart from.
func (s *Sink) Commit(_ context.Context, state event.State) error {
	s.checkpoints = append(s.checkpoints, checkpoint{state: state, records: len(s.records), streaming: s.streaming})
	return nil
}

// Offer is called in the middle of a source transaction. It commits, and returns true, if the
// generated workload asks for a split at this point. A sink that uses message ids never splits.
func (s *Sink) Offer(state event.State) bool {
	split := state.MessageEpoch == "" && s.splits[splitPoint{state.Split.Group, state.Split.Events}]
	if split {
		s.checkpoints = append(s.checkpoints, checkpoint{state: state, records: len(s.records), streaming: true})
	}
	return split
}

// Takeover does nothing.
func (*Sink) Takeover(context.Context, target.Owner) error { return nil }

// Flush does nothing.
func (*Sink) Flush(context.Context) error { return nil }

// Close does nothing.
func (*Sink) Close() error { return nil }

// parseHeaders reads the headers of a Kafka v2 record, and reports whether they are well formed.
func parseHeaders(b []byte) (headers []header, ok bool) {
	if len(b) == 0 {
		return nil, true
	}
	ok = true
	varint := func() int {
		v, n := binary.Varint(b)
		ok = ok && n > 0 && v >= -1 && v <= int64(len(b)-n)
		if !ok {
			return -1
		}
		b = b[n:]
		return int(v)
	}
	field := func() (value []byte) {
		if n := varint(); n >= 0 {
			value, b = b[:n], b[n:]
		}
		return value
	}
	for range varint() {
		headers = append(headers, header{name: string(field()), value: field()})
	}
	return headers, ok && len(b) == 0
}
