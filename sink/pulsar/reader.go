package pulsar

import (
	"context"
	"crypto/rand"
	"fmt"
	"regexp"
	"time"

	"cdcd/internal/problem"
)

var errReaderClosed = problem.New("pulsar.disconnected", "the broker closed the reader")

// reader reads the entries of one partition, and holds one at a time.
//
// The library's reader cannot be used for read-back. It drops messages when it reconnects, hides
// incomplete chunks, prefetches without a limit in bytes, and blocks while a broker is down.
type reader struct {
	*probe
	topic, name string
	prefix      string // starts the names of subscriptions; see requiredRole
	consumer    uint64 // the id of the open subscription, or 0

	end    entryID // the last entry that is not a marker; -1:-1 in an empty partition
	cursor entryID // the entry before the subscription's backlog, even if it was deleted
}

// seek returns the first entry at or after from, or nil. The broker sends more entries, for
// [reader.next], until it has sent limit messages.
func (r *reader) seek(ctx context.Context, from entryID, limit uint64) (*entry, error) {
	if r.consumer > 0 {
		if _, err := r.roundTrip(ctx, commandCloseConsumer, r.newRequest(), commandSuccess); err != nil {
			return nil, err
		}
	}
	err := r.subscribe(ctx, from)
	if role := requiredRole(err); role != "" {
		r.prefix = role + "-"
		err = r.subscribe(ctx, from)
	}
	if err != nil {
		return nil, err
	}
	if err := r.refreshPositions(ctx); err != nil {
		return nil, err
	}
	if r.end.entry < 0 || r.end.before(from) {
		return nil, nil
	}
	if err := writeCommand(r.conn, commandFlow, protoMessage{}.withNumber(flowConsumerID, r.consumer).withNumber(flowPermits, limit)); err != nil {
		return nil, err
	}
	return r.next()
}

// subscribe opens a non-durable subscription with a new name.
func (r *reader) subscribe(ctx context.Context, from entryID) error {
	r.consumer++
	start := protoMessage{}.withNumber(idLedger, uint64(from.ledger)).withNumber(idEntry, uint64(from.entry))
	request := protoMessage{}.
		withString(subscribeTopic, r.topic).
		withString(subscribeSubscription, r.prefix+"reader-"+rand.Text()).
		withNumber(subscribeType, subscribeTypeExclusive).
		withNumber(subscribeConsumerID, r.consumer).
		withNumber(subscribeRequestID, 0).
		withString(subscribeConsumerName, r.name).
		withNumber(subscribeDurable, 0).
		withString(subscribeStart, string(start))
	_, err := r.roundTrip(ctx, commandSubscribe, request, commandSuccess)
	return err
}

var rolePattern = regexp.MustCompile(`prefixed by the authentication role, like (.+?)-xxxx`)

// requiredRole returns the role with which a subscription's name must start, or "". The broker names
// it in an error if the namespace has the subscription authentication mode Prefix. A client cannot
// derive it from its credentials.
func requiredRole(err error) string {
	if err != nil {
		if m := rolePattern.FindStringSubmatch(err.Error()); m != nil {
			return m[1]
		}
	}
	return ""
}

func (r *reader) newRequest() protoMessage {
	return protoMessage{}.withNumber(consumerID, r.consumer).withNumber(consumerRequestID, 0)
}

// refreshPositions updates r.end and r.cursor. It discards the entries that are in transit.
func (r *reader) refreshPositions(ctx context.Context) error {
	last, err := r.roundTrip(ctx, commandLastID, r.newRequest(), commandLastIDResponse)
	if err == nil {
		r.end, r.cursor = parseEntryID(last.bytes(lastIDEntry)), parseEntryID(last.bytes(lastIDCursor))
	}
	return err
}

// next returns the following entry, which must exist. Closing the reader interrupts it.
func (r *reader) next() (*entry, error) {
	if err := r.conn.SetDeadline(time.Now().Add(r.timeout)); err != nil {
		return nil, err
	}
	for {
		body, payload, err := r.receive(commandMessage)
		if err != nil {
			return nil, fmt.Errorf("cannot read back up to entry %s: %w", r.end, err)
		}
		if uint64(body.long(messageConsumerID)) == r.consumer {
			return parseEntry(parseEntryID(body.bytes(messageEntry)), payload)
		}
	}
}
