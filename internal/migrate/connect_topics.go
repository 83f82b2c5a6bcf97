package migrate

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cdcd/sink/kafka"
)

// connectTopic is an internal topic of Kafka Connect.
type connectTopic struct {
	kafka   kafka.Config
	name    string
	timeout time.Duration
}

// scan visits the committed records of all partitions. It waits for open transactions, which may
// contain a later offset.
func (t connectTopic) scan(ctx context.Context, visit func(partition int, r *kafka.ConsumedRecord) error) error {
	consumer, err := kafka.NewConsumer(t.kafka, t.timeout)
	if err != nil {
		return err
	}
	defer consumer.Close()
	info, err := consumer.Describe(ctx, t.name)
	cursor := consumer.NewCursor(t.name, 1<<20, nil)
	for p := 0; err == nil && p < len(info.End); p++ {
		for cursor.MoveTo(int32(p), info.Start[p]); err == nil; {
			var r *kafka.ConsumedRecord
			if r, err = cursor.Next(ctx, 0, info.End[p]); r == nil {
				break
			}
			err = visit(p, r)
		}
	}
	if errors.Is(err, kafka.ErrMissingTopic) {
		err = fmt.Errorf("%w; check its name, and the brokers in cdcd.yaml", err)
	}
	if err != nil {
		return fmt.Errorf("cannot read Kafka Connect's topic %s: %w", t.name, err)
	}
	return nil
}

// decodePayload parses JSON with or without the schema envelope of older workers.
func decodePayload(text []byte, result any) bool {
	var envelope struct{ Payload json.RawMessage }
	if json.Unmarshal(text, &envelope) == nil && envelope.Payload != nil {
		text = envelope.Payload
	}
	return json.Unmarshal(text, result) == nil
}

// isOffsetKey rejects a handwritten key with spaces, because Kafka Connect compares keys as bytes.
func isOffsetKey(key []byte, connector, prefix string) bool {
	var name string
	var partition map[string]string
	var compact bytes.Buffer
	return decodePayload(key, &[]any{&name, &partition}) && name == connector && maps.Equal(partition, map[string]string{"server": prefix}) &&
		json.Compact(&compact, key) == nil && compact.Len() == len(key)
}

// readOffset returns a connector's last offset and the time of its commit. The offset is zero after
// a tombstone, and both are zero if the topic has no such key.
func (t connectTopic) readOffset(ctx context.Context, connector, prefix string) (at offset, committed time.Time, err error) {
	type entry struct {
		value  []byte
		millis int64
	}
	last := map[int]entry{} // a key moves if its form or the partition count changes
	err = t.scan(ctx, func(partition int, r *kafka.ConsumedRecord) error {
		if isOffsetKey(r.Key, connector, prefix) {
			last[partition] = entry{bytes.Clone(r.Value), r.Timestamp}
		}
		return nil
	})
	if err != nil || len(last) == 0 {
		return at, committed, err
	}
	newest := slices.MaxFunc(slices.Collect(maps.Values(last)), func(a, b entry) int { return cmp.Compare(a.millis, b.millis) })
	if len(newest.value) > 0 && !decodePayload(newest.value, &at) { // the value may contain a row's key
		err = fmt.Errorf("cannot parse the connector's last offset in topic %s; let Debezium commit another one", t.name)
	}
	return at, time.UnixMilli(newest.millis), err
}

// storedStatus summarizes the records about a connector or task in the status topic.
type storedStatus struct {
	State, Version string // from the last record that is not a tombstone

	deleted bool  // the last record is a tombstone
	started int64 // the timestamp of the last RUNNING record
}

// readStatus returns the status of a connector and of its only task.
func (t connectTopic) readStatus(ctx context.Context, name string) (connector, task storedStatus, err error) {
	byKey := map[string]*storedStatus{"status-connector-" + name: &connector, "status-task-" + name + "-0": &task}
	type location struct {
		partition int
		millis    int64
	}
	seen := map[*storedStatus]location{}
	err = t.scan(ctx, func(partition int, r *kafka.ConsumedRecord) error {
		s := byKey[string(r.Key)]
		if s == nil || (seen[s].partition != partition && r.Timestamp < seen[s].millis) {
			return nil
		}
		seen[s] = location{partition, r.Timestamp}
		switch s.deleted = len(r.Value) == 0; {
		case s.deleted:
		case !decodePayload(r.Value, s):
			return fmt.Errorf("cannot parse the status topic's record in partition %d at offset %d; check status.storage.topic in the --worker file", partition, r.Offset)
		case s.State == running:
			s.started = r.Timestamp
		}
		return nil
	})
	return connector, task, err
}
