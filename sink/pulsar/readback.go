package pulsar

import (
	"context"
	"math"
	"strconv"
	"strings"

	"cdcd/internal/problem"
)

var errScanGap = problem.New("pulsar.duplicates", "the broker deleted messages during read-back")

// readBack collects the changes that earlier sessions published to p after the resumed position.
// The session must hold p's exclusive producer, so that the end of the partition is fixed.
func (s *sink) readBack(ctx context.Context, p *partition) error {
	conn, err := dialTopic(ctx, s.Config, s.client.tokens, p.name)
	if err != nil {
		return err
	}
	defer conn.close()
	defer context.AfterFunc(ctx, conn.close)()
	r := &reader{probe: conn, topic: p.name, name: s.options.Name}
	first, deleted, err := s.findStart(ctx, r, p.id)
	if err != nil {
		return err
	}
	if deleted && s.recovery.interrupted {
		s.warnDuplicates(p.name, reasonDeleted)
	}
	found, end := newReplay(&s.recovery.budget), r.end
	if first != nil {
		if err := s.scan(ctx, r, first, found); err != nil {
			return err
		}
	}
	if found.overflow {
		s.warnDuplicates(p.name, reasonOverflow)
	}
	if len(found.changes) > 0 {
		p.replay = found
	}
	if s.recovery.interrupted {
		p.readUpTo = &end
	}
	return nil
}

// findStart returns the first entry to scan, or nil if the partition is empty. deleted reports
// whether uncommitted messages may have preceded that entry.
func (s *sink) findStart(ctx context.Context, r *reader, id partitionID) (first *entry, deleted bool, err error) {
	stored := s.recovery.stored.partitions
	bookmark, bookmarked := stored[id]
	if bookmarked {
		if first, err = r.seek(ctx, bookmark.entryID, 1); err != nil || (first != nil && first.id == bookmark.entryID) {
			return first, false, err
		}
	}
	if first, err = r.seek(ctx, entryID{-1, -1}, 1); err != nil {
		return nil, false, err
	}
	switch {
	case first == nil:
		_, err = r.seek(ctx, entryID{math.MaxInt64, math.MaxInt64}, 1)
		deleted = r.cursor.entry >= 0
	case s.precedesTimeBookmark(first):
		first, err = s.searchTimeBookmark(ctx, r, first)
		return first, false, err
	default:
		deleted = first.metadata.long(fieldSequence) > 0 // not its producer's first entry
	}
	return first, deleted || bookmarked || len(stored) == maxBookmarks, err
}

// precedesTimeBookmark reports whether e was published before the time bookmark. A publish time is from
// its producer's clock, so it is ignored if the session number or the message id contradicts it.
func (s *sink) precedesTimeBookmark(e *entry) bool {
	stored := s.recovery.stored.since
	if rest, own := strings.CutPrefix(e.producer(), s.producerPrefix()); own {
		number, _, _ := strings.Cut(rest, "-")
		if session, _ := strconv.ParseUint(number, 10, 64); stored.session < session && session < s.session {
			return false
		}
	}
	id := findMessageID(e.metadata, fieldProperties)
	return e.publishTime().Before(stored.time.Add(-clockMargin)) && (id == "" || s.recovery.passed(id))
}

// searchTimeBookmark returns the last entry that precedes the time bookmark, as low does. It tries the
// end of the partition, and then bisects the ledgers and the entries of one ledger.
func (s *sink) searchTimeBookmark(ctx context.Context, r *reader, low *entry) (_ *entry, err error) {
	high := entryID{r.end.ledger, r.end.entry + 1}
	try := func(at entryID) {
		if err != nil || !low.id.before(at) || !at.before(high) {
			return
		}
		var e *entry
		if e, err = r.seek(ctx, at, 1); e != nil && s.precedesTimeBookmark(e) {
			low = e
		} else {
			high = at
		}
	}
	try(r.end)
	const maxLedgerStep, maxEntryStep = int64(1) << 48, int64(1) << 24
	for step := maxLedgerStep; step > 0; step /= 2 {
		try(entryID{low.id.ledger + step, 0})
	}
	for step := maxEntryStep; step > 0; step /= 2 {
		try(entryID{low.id.ledger, low.id.entry + step})
	}
	return low, err
}

// scan adds the messages from first to the end of the partition to found.
func (s *sink) scan(ctx context.Context, r *reader, first *entry, found *replay) error {
	decoder := entryDecoder{maxBatchBytes: r.maxMessageSize}
	add := func(e *entry) error {
		if !strings.HasPrefix(e.producer(), productPrefix) {
			return nil
		}
		return decoder.decode(e, func(key, id string) {
			if id != "" {
				found.add(key, id, s.recovery.passed(id))
			}
		})
	}
	end := r.end
	if first.id == end {
		return add(first)
	}
	e, err := r.seek(ctx, first.id, math.MaxInt32)
	for ; e != nil; e, err = r.next() {
		if err = add(e); err != nil || !e.id.before(end) {
			break
		}
	}
	if err != nil {
		return err
	}
	return checkNoGap(ctx, r, first.id)
}

// checkNoGap returns an error if the broker may have skipped entries since r started at first.
// A TTL moves the cursor, even if retention keeps the entries. Retention deletes the oldest first.
func checkNoGap(ctx context.Context, r *reader, first entryID) error {
	if err := r.refreshPositions(ctx); err != nil {
		return err
	}
	if !r.cursor.before(first) {
		return errScanGap
	}
	e, err := r.seek(ctx, first, 1)
	if err == nil && (e == nil || e.id != first) {
		return errScanGap
	}
	return err
}
