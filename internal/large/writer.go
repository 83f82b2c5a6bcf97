package large

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/large/largevalue"
	"cdcd/internal/problem"
	"cdcd/internal/sinkwrap"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const (
	// maxPart keeps a part within the default limits of consumers and mirrors.
	maxPart = 1_000_000
	// minPart bounds the number of parts if the topic's limit is very low.
	minPart = 512
	// headerBytes bounds the headers that mark a reference or a part.
	headerBytes = 256
)

var errCompacted = problem.New("large.chunk-settings", "cdcd.large.values=chunk requires cleanup.policy=delete, because compaction would keep only a value's last part")

// writer replaces the large records of one session.
type writer struct {
	sinkwrap.Base
	config.LargeConfig

	connector string
	exempt    []string
	store     objectstore.Store // nil for chunks
	metrics   Metrics

	// Only Append changes these fields.
	limits   map[*format.Topic]int // the size up to which a topic's records need no inspection
	topics   map[string]topicLimit // shared with the Publisher
	view     format.Batch          // consecutive unchanged records of the caller's batch
	one      format.Batch          // a reference or a part
	headers  []byte
	lastSize int // the size of the session's last large value, or 0

	lastTopic     string    // the topic of that value
	firstReplaced time.Time // when the session's first large value was appended
}

// Append passes b's records to the sink, and replaces the large ones.
func (w *writer) Append(ctx context.Context, b *format.Batch) error {
	var topic *format.Topic
	from, limit := 0, 0
	for i := range b.Records {
		r := &b.Records[i]
		if r.Topic != topic {
			topic, limit = r.Topic, w.limits[r.Topic]
		}
		if r.Size() <= limit {
			continue
		}
		m, large, err := w.inspect(ctx, b, i)
		if err != nil {
			return err
		}
		limit = w.limits[topic]
		if !large {
			continue
		}
		if err := w.appendRange(ctx, b, from, i); err != nil {
			return err
		}
		if err := w.replace(ctx, b, i, m); err != nil {
			return shiftIndex(err, i)
		}
		from = i + 1
	}
	return w.appendRange(ctx, b, from, len(b.Records))
}

// inspect reports whether to replace record i, and updates the limit of its topic.
func (w *writer) inspect(ctx context.Context, b *format.Batch, i int) (m target.Measurement, large bool, err error) {
	r := &b.Records[i]
	if slices.Contains(w.exempt, r.Topic.Name) {
		w.limits[r.Topic] = math.MaxInt
		return m, false, nil
	}
	if m, err = w.Measure(ctx, b, i); err != nil {
		return m, false, err
	}
	if w.store == nil && m.MayCompact {
		return m, false, fmt.Errorf("topic %s is compacted, or the ACL DescribeConfigs is missing: %w; change the topic, or use store", r.Topic.Name, errCompacted)
	}
	if w.topics[r.Topic.Name].bytes != m.Limit {
		w.topics[r.Topic.Name] = topicLimit{bytes: m.Limit}
	}
	threshold := cmp.Or(w.Threshold, math.MaxInt)
	w.limits[r.Topic] = min(m.Limit, threshold)
	return m, (m.TooLarge || int(r.ValueLen) > threshold) && w.canReplace(r, m), nil
}

// repeatedBytes returns the size of r's key and headers, which each replacement contains.
func repeatedBytes(r *format.Record) int { return int(max(r.KeyLen, 0)) + len(r.Headers) }

// valueCapacity returns how many bytes of value fit into a replacement of r.
func valueCapacity(r *format.Record, m target.Measurement) int {
	return m.Limit - repeatedBytes(r) - headerBytes
}

// canReplace reports whether r's key and headers leave enough space for a reference or a part.
func (w *writer) canReplace(r *format.Record, m target.Measurement) bool {
	need := max(minPart, repeatedBytes(r)) // smaller parts would multiply the volume
	if w.store != nil {
		need = len(w.store.URL(largevalue.Key(w.connector, w.Directory+r.Topic.Name, time.Time{}, ""))) + 2*sha256.Size
	}
	return r.ValueLen > 0 && valueCapacity(r, m) >= need
}

// CheckSize implements [target.SizeChecker]. A record that can be replaced is not too large.
func (w *writer) CheckSize(ctx context.Context, b *format.Batch, i int) error {
	if m, err := w.Measure(ctx, b, i); err != nil || w.canReplace(&b.Records[i], m) {
		return err
	}
	return w.Base.CheckSize(ctx, b, i)
}

// appendRange appends b.Records[from:to] unchanged.
func (w *writer) appendRange(ctx context.Context, b *format.Batch, from, to int) error {
	w.view.Data, w.view.Records = b.Data, b.Records[from:to]
	err := w.Sink.Append(ctx, &w.view)
	w.view.Data, w.view.Records = nil, nil // do not retain a large batch
	return shiftIndex(err, from)
}

// shiftIndex makes the record index in a sink's error relative to the caller's batch.
func shiftIndex(err error, by int) error {
	if e, ok := errors.AsType[*target.TooLargeError](err); ok && e.Index >= 0 {
		e.Index += by
	} else if e, ok := errors.AsType[*target.PartitionError](err); ok {
		e.Index += by
	}
	return err
}

func (w *writer) replace(ctx context.Context, b *format.Batch, i int, m target.Measurement) (err error) {
	if w.lastSize == 0 {
		w.firstReplaced = time.Now()
	}
	w.lastSize, w.lastTopic = int(b.Records[i].ValueLen), b.Records[i].Topic.Name
	checksum := fmt.Sprintf("%x", sha256.Sum256(b.Value(i)))
	if w.store != nil {
		err = w.appendReference(ctx, b, i, checksum)
	} else {
		err = w.appendParts(ctx, b, i, checksum, m)
	}
	if err == nil {
		w.metrics.Values.Inc()
		w.metrics.Bytes.Add(float64(b.Records[i].ValueLen))
	}
	return err
}

// appendReference uploads the value of record i, and then appends its address. It uploads even
// if the object exists, so that the object is never older than its record.
func (w *writer) appendReference(ctx context.Context, b *format.Batch, i int, checksum string) error {
	r, start := b.Records[i], time.Now()
	object := largevalue.Key(w.connector, w.Directory+r.Topic.Name, start, checksum)
	err := w.store.Put(ctx, object, bytes.NewReader(b.Value(i)))
	w.metrics.UploadSeconds.Add(time.Since(start).Seconds())
	if err != nil {
		return storeError(err)
	}
	return w.appendOne(ctx, r, b.Key(i), []byte(w.store.URL(object)),
		largevalue.BackedHeader, "\x01", largevalue.ReferenceHeader, fmt.Sprintf("size=%d,sha256=%s", r.ValueLen, checksum))
}

// appendParts appends the value of record i in parts.
func (w *writer) appendParts(ctx context.Context, b *format.Batch, i int, checksum string, m target.Measurement) error {
	r, value := b.Records[i], b.Value(i)
	if m.Partitions > 0 { // the topic may gain partitions between two parts
		n, _ := r.Partition(m.Partitions) // the sink rejects an invalid partition
		r.Pinned, r.PinnedTo = true, int32(n)
	}
	size := min(valueCapacity(&r, m), maxPart, max(cmp.Or(w.Threshold, maxPart), repeatedBytes(&r)))
	id, count := rand.Text(), (len(value)+size-1)/size
	for n := range count {
		err := w.appendOne(ctx, r, b.Key(i), value[n*size:min((n+1)*size, len(value))],
			largevalue.IDHeader, id, largevalue.IndexHeader, strconv.Itoa(n), largevalue.CountHeader, strconv.Itoa(count),
			largevalue.SizeHeader, strconv.Itoa(len(value)), largevalue.ChecksumHeader, checksum)
		if err != nil {
			return err
		}
		w.metrics.Parts.Inc()
	}
	return nil
}

// appendOne appends r with another value and more headers, which are pairs of name and value.
func (w *writer) appendOne(ctx context.Context, r format.Record, key, value []byte, headers ...string) error {
	count, n := binary.Varint(r.Headers)
	w.headers = append(binary.AppendVarint(w.headers[:0], count+int64(len(headers)/2)), r.Headers[n:]...)
	for _, s := range headers {
		w.headers = append(binary.AppendVarint(w.headers, int64(len(s))), s...)
	}
	r.Start, r.ValueLen, r.Headers = 0, int32(len(value)), w.headers
	w.one.Data = append(append(w.one.Data[:0], key...), value...)
	w.one.Records = append(w.one.Records[:0], r)
	return w.Sink.Append(ctx, &w.one)
}
