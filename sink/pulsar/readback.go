package pulsar

import (
	"context"
	"errors"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"
	"github.com/apache/pulsar-client-go/pulsar/backoff"

	"cdcd/sink/format"
)

const readerQueueSize = 128

// readBack returns the changes that earlier sessions published to p after the resumed position.
// The session must hold p's exclusive producer, so that the end of the partition is fixed.
func (s *sink) readBack(ctx context.Context, p *partition) (*replay, error) {
	found := newReplay(&s.recovery.budget)
	start, marked := s.recovery.stored.partitions[p.id]
	o := pulsar.ReaderOptions{
		Topic: p.name, Name: s.options.Name, StartMessageID: pulsar.LatestMessageID(), ReceiverQueueSize: readerQueueSize,
		// A seek makes the reader reconnect.
		BackoffPolicyFunc: func() backoff.Policy { return backoff.NewDefaultBackoffWithInitialBackOff(10 * time.Millisecond) },
	}
	if marked {
		o.StartMessageID, o.StartMessageIDInclusive = pulsar.NewMessageID(start.ledger, start.entry, -1, 0), true
	}
	reader, err := s.client.CreateReader(o)
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	last, err := reader.GetLastMessageID()
	if err != nil {
		return nil, err
	}
	end := entryOf(last)
	switch {
	case marked && (end.entry < 0 || end.before(start.entryID)):
		s.warnDuplicates(p.name, reasonDeleted)
		return found, nil
	case end.entry < 0, marked && s.Config.Chunking && end == start.entryID:
		return found, nil
	case !marked:
		if more, err := seek(reader, s.recovery.stored.since.Add(-maxClockSkew)); !more {
			return found, err
		}
	}
	first, err := s.scan(ctx, reader, end, found)
	switch {
	case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
		return s.endIncompleteScan(reader, found)
	case err != nil:
		return nil, err
	case found.overflow:
		s.warnDuplicates(p.name, reasonOverflow)
	case marked && first != start.entryID && !s.Config.Chunking: // a mark may be a last chunk, which a reader drops
		s.warnDuplicates(p.name, reasonDeleted)
	}
	return found, nil
}

// seek moves the reader to a publish time, and reports whether messages follow.
func seek(reader pulsar.Reader, to time.Time) (bool, error) {
	if err := reader.SeekByTime(to); err != nil {
		return false, err
	}
	if reader.HasNext() {
		return true, nil
	}
	// HasNext also returns false after an error.
	_, err := reader.GetLastMessageID()
	return err == nil && reader.HasNext(), err
}

// scan adds the messages up to and including the entry end to found. It returns the first entry.
func (s *sink) scan(ctx context.Context, reader pulsar.Reader, end entryID, found *replay) (first entryID, _ error) {
	for i := 0; ; i++ {
		limited, cancel := context.WithTimeout(ctx, s.Config.Timeout)
		m, err := reader.Next(limited)
		cancel()
		if err != nil {
			return first, err
		}
		at := m.ID()
		if i == 0 {
			first = entryOf(at)
		}
		if id := m.Properties()[format.MessageIDHeader]; id != "" {
			found.add(m.Key(), id, s.recovery.passed(id))
		}
		if !entryOf(at).before(end) && at.BatchIdx()+1 >= at.BatchSize() {
			return first, nil
		}
	}
}

// endIncompleteScan handles a last entry that the reader never delivers. With chunking, that is
// normally part of an interrupted message. Otherwise the unread messages are unknown, so nothing
// may be skipped.
func (s *sink) endIncompleteScan(reader pulsar.Reader, found *replay) (*replay, error) {
	if _, err := reader.GetLastMessageID(); err != nil {
		return nil, err
	}
	s.warnDuplicates(reader.Topic(), reasonUnreadable)
	if !s.Config.Chunking {
		clear(found.changes)
	}
	return found, nil
}
