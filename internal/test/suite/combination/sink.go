package combination

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

const partitions = 97 // partitions per topic

const deadLetterTopic = "dead-letters"

// checkpoint is a committed connector state, from which a test can restart the connector.
type checkpoint struct {
	state   event.State
	tables  []target.TableRecord // the schema history
	records int                  // number of records written before the commit
	step    int                  // the workload's step at the time of the commit
}

// output is the data that a connector has written.
type output struct {
	records     []record
	checkpoints []checkpoint
}

// sink is an in-memory [target.Transactional].
type sink struct {
	output

	from        checkpoint            // the last commit of the previous run
	splitsAfter func(events int) bool // nil if the sink commits only whole transactions
	onCommit    func(*checkpoint)
	hooks       target.Hooks
	parts       []byte // the start of an unfinished large value

	mu     sync.Mutex // guards tables
	tables []target.TableRecord
}

var _ target.Transactional = (*sink)(nil)

// Append copies the records of a batch. For a malformed record that would crash a real sink, it
// returns an error that the test treats as a panic.
func (s *sink) Append(_ context.Context, b *format.Batch) error {
	for i, r := range b.Records {
		if r.Topic == nil {
			return fmt.Errorf("%s: the sink received a record without a topic", panicPrefix)
		}
		headers, ok := parseHeaders(bytes.Clone(r.Headers))
		if !ok {
			return fmt.Errorf("%s: the sink received malformed headers %q", panicPrefix, r.Headers)
		}
		for j := range headers {
			if headers[j].name == "__debezium.context.runId" {
				headers[j].value = randomID.ReplaceAll(headers[j].value, []byte("run"))
			}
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
func (s *sink) restoreLargeValue() (err error) {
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
func (s *sink) Commit(_ context.Context, state event.State) error {
	s.addCheckpoint(state)
	return nil
}

// CommitWithNext commits at once.
func (s *sink) CommitWithNext(ctx context.Context, state event.State) error {
	return s.Commit(ctx, state)
}

// Offer is called in the middle of a source transaction. It commits, and returns true, if the
// generated workload asks for a split at this point.
func (s *sink) Offer(state event.State) bool {
	events, previous := state.Split.Events, s.lastState().Split
	if previous != nil && previous.Events == events { // the rows were only for contracts
		return false
	}
	split := s.splitsAfter != nil && s.splitsAfter(events)
	if split {
		s.addCheckpoint(state)
	}
	return split
}

func (s *sink) lastState() event.State {
	if len(s.checkpoints) == 0 {
		return s.from.state
	}
	return s.checkpoints[len(s.checkpoints)-1].state
}

func (s *sink) addCheckpoint(state event.State) {
	state.N = s.lastState().N + 1
	s.mu.Lock()
	c := checkpoint{state: state, tables: s.tables, records: len(s.records)}
	s.mu.Unlock()
	s.onCommit(&c)
	s.checkpoints = append(s.checkpoints, c)
	s.hooks.Committed(state)
}

// Takeover lets the connector resume from the state in its store.
func (*sink) Takeover(ctx context.Context, o target.Owner) error {
	if err := o.Confirm(ctx); err != nil {
		return err
	}
	_, err := o.Begin(ctx, target.Claim{})
	return err
}

// PutTables extends the schema history.
func (s *sink) PutTables(tables []target.TableRecord) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tables = append(s.tables, tables...)
}

// Tables returns the schema history of the previous run.
func (s *sink) Tables(context.Context) ([]target.TableRecord, error) { return s.from.tables, nil }

// Wait blocks until ctx ends.
func (*sink) Wait(ctx context.Context) error {
	<-ctx.Done()
	return nil
}

func (*sink) Examine(context.Context, target.Needs) target.Report { return target.Report{} }
func (*sink) Flush(context.Context) error                         { return nil }
func (*sink) Abort(context.Context) error                         { return nil }
func (*sink) Close() error                                        { return nil }

// deduplicator is a [target.Deduplicator], so that the connector adds message ids.
type deduplicator struct{ *sink }

func (deduplicator) Resume(context.Context, target.Replay) error { return nil }
