package pulsar

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"
)

// reader reads the entries of one partition, and holds one at a time.
//
// The library's reader cannot be used for read-back. It drops messages when it reconnects, hides
// incomplete chunks, prefetches without a limit in bytes, and blocks while a broker is down.
type reader struct {
	*probe
	topic, name string
	consumer    uint64 // the id of the open subscription, or 0

	end    entryID // the last entry; -1:-1 in an empty partition
	cursor entryID // the entry before the start of the subscription, even if it was deleted
}

// seek returns the first entry at or after from, or nil. The broker sends more entries, for
// [reader.next], until it has sent limit messages.
func (r *reader) seek(ctx context.Context, from entryID, limit uint64) (*entry, error) {
	request := func() protoMessage { return protoMessage{}.withNumber(1, r.consumer).withNumber(2, 0) }
	if r.consumer > 0 {
		if _, err := r.roundTrip(ctx, commandCloseConsumer, request(), commandSuccess); err != nil {
			return nil, err
		}
	}
	r.consumer++
	start := protoMessage{}.withNumber(1, uint64(from.ledger)).withNumber(2, uint64(from.entry))
	subscribe := protoMessage{}.
		withString(1, r.topic).
		withString(2, "reader-"+rand.Text()). // subscription
		withNumber(3, 0).                     // subType: Exclusive
		withNumber(4, r.consumer).
		withNumber(5, 0). // request_id
		withString(6, r.name).
		withNumber(8, 0). // durable
		withString(9, string(start))
	if _, err := r.roundTrip(ctx, commandSubscribe, subscribe, commandSuccess); err != nil {
		return nil, err
	}
	last, err := r.roundTrip(ctx, commandLastID, request(), commandLastIDResponse)
	if err != nil {
		return nil, err
	}
	const endField, cursorField = 1, 3
	r.end = parseEntryID(last.bytes(endField))
	r.cursor = parseEntryID(last.bytes(cursorField))
	if r.end.entry < 0 || r.end.before(from) {
		return nil, nil
	}
	if err := writeCommand(r.conn, commandFlow, protoMessage{}.withNumber(1, r.consumer).withNumber(2, limit)); err != nil {
		return nil, err
	}
	return r.next()
}

// next returns the following entry, which must exist. Closing the reader interrupts it.
func (r *reader) next() (*entry, error) {
	if err := r.conn.SetDeadline(time.Now().Add(r.timeout)); err != nil {
		return nil, err
	}
	for {
		body, payload, err := r.receive(commandMessage)
		if err != nil {
			return nil, fmt.Errorf("read back up to entry %s: %w", r.end, err)
		}
		if uint64(body.long(1)) == r.consumer {
			return parseEntry(parseEntryID(body.bytes(2)), payload)
		}
	}
}
