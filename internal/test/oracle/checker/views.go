package checker

import (
	"context"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

// checkAborted compares the abort markers with the brokers' lists of aborted transactions,
// which consumers use to skip records. It ignores a transaction whose first records were
// removed.
func checkAborted(l *log) []Violation {
	var out []Violation
	seen := make([]map[abortedTxn]bool, len(l.parts))
	for _, s := range l.segments {
		p := l.parts[s.part]
		txn := abortedTxn{s.producer, s.first}
		if s.first < p.completeFrom || s.first < 0 || s.first >= p.stable {
			continue
		}
		if s.commit == p.aborted[txn] {
			out = append(out, violationAt(Views, p, s.first, "", fmt.Sprintf(
				"producer %d: the marker at %d has commit=%v, but the broker's list has aborted=%v", s.producer, s.marker, s.commit, p.aborted[txn])))
		}
		if seen[s.part] == nil {
			seen[s.part] = map[abortedTxn]bool{}
		}
		seen[s.part][txn] = true
	}
	for i, p := range l.parts {
		for txn := range p.aborted {
			if !seen[i][txn] && txn.first >= p.completeFrom && txn.first < p.stable {
				out = append(out, violationAt(Views, p, txn.first, "", fmt.Sprintf("the broker lists an aborted transaction of producer %d, but none starts at this offset", txn.producer)))
			}
		}
	}
	return out
}

// consumer checks that a read_committed consumer receives exactly the committed records. The
// transaction markers in the raw batches determine which records are committed.
type consumer struct {
	log  *log
	at   map[string]map[int32]*progress
	left int // partitions not yet read to the end
	out  []Violation
}

// visibleEnd returns the offset after the last record or marker that a read_committed consumer
// receives, or 0 if there is none.
func (p *partition) visibleEnd() int64 {
	end := p.control + 1
	for _, r := range p.records {
		if r.offset < p.stable {
			end = max(end, r.offset+1)
		}
	}
	return end
}

// progress tracks the consumer's position in a partition.
type progress struct {
	part   *partition
	end    int64
	next   int // index in part.records of the next expected record
	done   bool
	failed bool // a mismatch was reported, so further ones are suppressed
}

// checkViews reads every topic with an ordinary read_committed consumer, and verifies that it
// receives the same records, at the same offsets, as the checker found in the raw batches.
func checkViews(ctx context.Context, l *log, brokers []string, ends []extent) ([]Violation, error) {
	c := &consumer{log: l, at: map[string]map[int32]*progress{}}
	starts := map[string]map[int32]kgo.Offset{}
	for i, e := range ends {
		end := l.parts[i].visibleEnd()
		if end == 0 {
			continue
		}
		if starts[e.topic] == nil {
			starts[e.topic], c.at[e.topic] = map[int32]kgo.Offset{}, map[int32]*progress{}
		}
		starts[e.topic][e.number] = kgo.NewOffset().At(e.start)
		c.at[e.topic][e.number] = &progress{part: l.parts[i], end: end}
		c.left++
	}
	cl, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumePartitions(starts), kgo.KeepControlRecords(),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.FetchMaxWait(100*time.Millisecond), kgo.FetchMaxPartitionBytes(fetchBytes))
	if err != nil {
		return nil, err
	}
	defer cl.Close()
	for c.left > 0 {
		fetches := cl.PollFetches(ctx)
		if err := fetches.Err(); err != nil {
			return nil, fmt.Errorf("consume: %w", err)
		}
		fetches.EachRecord(c.handleRecord)
	}
	return c.out, nil
}

// handleRecord checks the next record that the consumer received.
func (c *consumer) handleRecord(r *kgo.Record) {
	p := c.at[r.Topic][r.Partition]
	if p.done {
		return
	}
	if r.Offset < p.end && !r.Attrs.IsControl() {
		c.compareRecord(p, r)
	}
	if r.Offset >= p.end-1 {
		p.done = true
		c.left--
		if p.next < len(p.part.records) && p.part.records[p.next].offset < p.end {
			c.reportMismatch(p, p.part.records[p.next].offset, "a consumer did not receive this committed record")
		}
	}
}

func (c *consumer) compareRecord(p *progress, r *kgo.Record) {
	if p.next == len(p.part.records) || p.part.records[p.next].offset != r.Offset {
		c.reportMismatch(p, r.Offset, "a consumer received a record other than the next committed one")
		return
	}
	if p.part.records[p.next].content != c.log.hashRecord(rawOf(r)) {
		c.reportMismatch(p, r.Offset, "a consumer received this record with different contents")
	}
	p.next++
}

func (c *consumer) reportMismatch(p *progress, offset int64, detail string) {
	if !p.failed {
		c.out = append(c.out, violationAt(Views, p.part, offset, "", detail))
	}
	p.failed = true
}

func rawOf(r *kgo.Record) *rawRecord {
	out := &rawRecord{offset: r.Offset, key: r.Key, value: r.Value}
	for _, h := range r.Headers {
		out.headers = append(out.headers, rawHeader{h.Key, h.Value})
	}
	return out
}
