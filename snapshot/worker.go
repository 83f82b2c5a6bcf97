package snapshot

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/throttle"
)

const (
	batchBytes   = 64 << 10 // the target size of a batch
	maxReadAhead = 50_000   // the maximum uncommitted rows per connection
	// maxQueryRows is the default limit on rows per query. A query holds the table's metadata
	// lock, so this limits how long ALTER TABLE waits.
	maxQueryRows   = 25_000
	firstQueryRows = 2_000 // LIMIT of a key range's first query, while the row size is unknown
	// minQueryRows is the smallest LIMIT to which a query is reduced to stay within
	// maxReadAhead. If fewer rows fit, the query waits.
	minQueryRows = 5_000
	queryBytes   = 32 << 20 // the target size in bytes of a query result
)

const rollbackToSavepoint = "ROLLBACK TO SAVEPOINT cdcd"

// queryRows returns the maximum number of rows per query.
func (c *Config) queryRows() int { return cmp.Or(c.Rows, maxQueryRows) }

// worker reads key ranges of tables on one MySQL connection.
type worker struct {
	session Session
	reader  *Reader
	permit  largebuf.Permit // held from the start of a large row until the Reader needs more rows

	row       []event.Value // the decoding buffer for a row of the current table
	scratch   []byte
	sentLarge bool // the last batch with rows was large
}

// run reads key ranges until none is left.
func (w *worker) run(ctx context.Context) error {
	for {
		p, err := w.reader.scheduler.claimPart(ctx, w.planTable, w.prefetchGroup)
		if p == nil || err != nil {
			return err
		}
		if err := w.readPart(ctx, p); err != nil {
			return &TableError{p.table.Table.Table.ID, err}
		}
		w.reader.scheduler.finishPart(p)
	}
}

// planTable checks that a table's definition has not changed, and splits the table into key
// ranges.
func (w *worker) planTable(ctx context.Context, t *table) error {
	if _, err := w.awaitThrottle(ctx, 0, throttle.Usage{}); err != nil {
		return err
	}
	err := w.withMetadataLock(ctx, t, func(create string) error {
		same, err := w.reader.cfg.Same(t.Table.Table, create)
		if err != nil || !same {
			return cmp.Or(err, ErrChanged)
		}
		rows, err := w.session.Query(ctx, "SELECT UNIX_TIMESTAMP()")
		if err != nil {
			return err
		}
		seconds, _ := strconv.ParseInt(rows[0][0].String, 10, 64)
		t.micros = seconds * 1e6
		if err := w.splitTable(ctx, t); err != nil {
			return err
		}
		w.reader.countParts(t)
		t.create = create
		return nil
	})
	if err != nil {
		return &TableError{t.Table.Table.ID, err}
	}
	return nil
}

// splitTable divides a table into key ranges, unless they were restored from an interrupted
// snapshot.
func (w *worker) splitTable(ctx context.Context, t *table) error {
	if t.parts != nil {
		return nil
	}
	var bounds []Key
	if t.Parts > 1 && t.keyed && t.Query == "" {
		var err error
		if bounds, err = splitRange(ctx, w.session, t.keys, nil, nil, t.Parts); err != nil {
			return err
		}
	}
	var after Key
	for _, to := range append(bounds, nil) {
		t.parts = append(t.parts, &part{table: t, after: after, to: to, view: event.Unread})
		after = to
	}
	t.openParts = len(t.parts)
	return nil
}

// withMetadataLock passes the table's CREATE TABLE statement to the callback while holding the
// table's metadata lock. It then rolls back to a savepoint, which releases the lock so that DDL
// can proceed (MySQL manual, "Metadata Locking"). MariaDB keeps the lock until the transaction
// ends.
func (w *worker) withMetadataLock(ctx context.Context, t *table, do func(create string) error) error {
	rows, err := w.lockTable(ctx, t)
	if err != nil {
		return err
	}
	create, err := Definition(rows)
	if err != nil {
		return err
	}
	if err := do(stripAutoIncrement(create)); err != nil {
		return err
	}
	_, err = w.session.Query(ctx, rollbackToSavepoint)
	return err
}

// Definition extracts the statement from the result of SHOW CREATE TABLE. Any error wraps
// ErrChanged.
func Definition(result [][]sql.NullString) (string, error) {
	if len(result) != 1 || len(result[0]) < 2 {
		return "", fmt.Errorf("%w: the table was replaced by a view during the snapshot", ErrChanged)
	}
	return result[0][1].String, nil
}

var autoIncrementOption = regexp.MustCompile(` AUTO_INCREMENT=\d+`)

// stripAutoIncrement removes the AUTO_INCREMENT table option, which changes with every insert.
// Table options follow the last line that starts with ")".
func stripAutoIncrement(create string) string {
	i := strings.LastIndex(create, "\n)")
	if i < 0 {
		return create
	}
	return create[:i] + autoIncrementOption.ReplaceAllString(create[i:], "")
}

// viewAge measures the age of the snapshot's transaction, excluding its longest prefetch.
// Otherwise a slow prefetch whose rows are discarded would expire every new view, and the
// snapshot would never advance.
type viewAge struct {
	opened time.Time

	mu              sync.Mutex // guards longestPrefetch
	longestPrefetch time.Duration
}

func (a *viewAge) recordPrefetch(start time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.longestPrefetch = max(a.longestPrefetch, time.Since(start))
}

func (a *viewAge) elapsed() time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()
	return time.Since(a.opened) - a.longestPrefetch
}

func (w *worker) viewExpired() bool {
	if s := &w.reader.throttling; s.wouldRestart.Load() || (s.used.Load() && !s.advanced.Load()) {
		return false
	}
	limit := w.reader.cfg.Renew
	return limit > 0 && w.reader.age.elapsed() > limit
}

// readPart reads the key range p with a series of queries, unless it was prefetched.
func (w *worker) readPart(ctx context.Context, p *part) error {
	c := &partScanner{worker: w, part: p, after: p.after, limit: min(firstQueryRows, w.reader.cfg.queryRows())}
	w.row = make([]event.Value, len(p.table.Table.Table.Columns))
	if rows := p.prefetched; rows != nil {
		p.prefetched, c.limit = nil, rows.count+1 // a result below the limit ends the key range
		return c.scanRows(ctx, rows.replay)
	}
	for {
		if err := c.reserveQuery(ctx); err != nil {
			return err
		}
		if w.viewExpired() {
			return ErrOld
		}
		err := w.withMetadataLock(ctx, p.table, func(create string) error {
			if create != p.table.create {
				return ErrChanged
			}
			return c.scanRows(ctx, func(row func([]byte) error) error {
				return p.table.streamRange(largebuf.WithPermit(ctx, &w.permit), w.session, c.after, p.to, c.limit, row)
			})
		})
		if err != nil || c.atEnd() {
			return err
		}
	}
}

// partScanner pages through one key range of a table with successive queries.
type partScanner struct {
	*worker
	part  *part
	after Key
	limit int // the LIMIT of the next query; 0 reads all rows

	rows  int // the rows returned by the current query
	bytes int // the bytes returned by the current query
	sent  int // the rows of the current query sent to the Reader
	batch *batch

	grant   throttle.Grant
	settled throttle.Usage // the part of the current query that earlier grants covered
}

// atEnd reports whether the last query reached the end of the key range.
func (c *partScanner) atEnd() bool { return !c.part.table.keyed || c.rows < c.limit }

// reserveQuery chooses the LIMIT of the next query. It blocks while too many rows are waiting
// for the sink to commit them, and for the rate limit.
func (c *partScanner) reserveQuery(ctx context.Context) (err error) {
	if c.rows > 0 {
		c.limit = min(c.reader.cfg.queryRows(), max(1, queryBytes/(c.bytes/c.rows+1)))
	}
	if c.grant, err = c.awaitThrottle(ctx, c.limit, c.unsettledUsage()); err != nil {
		return err
	}
	c.limit = c.grant.Rows
	if !c.part.table.keyed {
		c.limit = 0
	}
	c.limit, err = c.reader.readAhead.reserveRows(ctx, c.limit)
	return err
}

// scanRows sends the result of one query to the Reader.
func (c *partScanner) scanRows(ctx context.Context, query func(row func([]byte) error) error) error {
	c.rows, c.bytes, c.sent = 0, 0, 0
	defer func() { c.reader.readAhead.adjustReserved(c.limit, c.sent) }()
	err := query(func(packet []byte) error {
		err := c.addRow(ctx, packet)
		c.permit.Release()
		return err
	})
	c.permit.Release() // the query may have failed inside a row
	c.reader.cfg.Throttle.Settle(c.grant, c.unsettledUsage())
	if err != nil {
		return c.part.table.wrapSelectError(redactError(err))
	}
	if c.batch == nil {
		c.batch = &batch{part: c.part}
	}
	c.batch.end = c.atEnd()
	if c.batch.count == 0 && !c.batch.end {
		return nil
	}
	return c.sendBatch(ctx)
}

// selectRange returns the query for the key range (after, to]. A limit of 0 selects all rows.
func (t *table) selectRange(after, to Key, limit int) string {
	from := t.fromClause()
	if t.keyed && t.Query == "" {
		from = t.keys.fromClause()
	}
	q := "SELECT " + t.decoder.selectList() + " FROM " + from
	if t.keyed {
		if where := t.keys.rangeCondition(after, to); where != "" {
			q += " WHERE " + where
		}
		q += " " + t.keys.orderBy()
	}
	if limit > 0 {
		q += " LIMIT " + strconv.Itoa(limit)
	}
	return q
}

// addRow adds a row to the batch. It skips a row that changed while the snapshot was starting,
// if the stream publishes that change instead.
func (c *partScanner) addRow(ctx context.Context, packet []byte) error {
	t := c.part.table
	if !t.keyed && c.reader.cfg.Throttle.Enabled() {
		if err := c.paceKeyless(ctx); err != nil {
			return err
		}
	}
	if err := t.decoder.checkDocuments(packet, t.documents); err != nil {
		return err
	}
	c.rows++
	c.bytes += len(packet)
	if c.batch == nil {
		c.batch = &batch{part: c.part, data: c.reader.buffers.get()}
	}
	b := c.batch
	if t.keyed && (t.Window.hasKeys() || c.rows == c.limit) {
		key, err := c.decodeKey(packet)
		if err != nil {
			return err
		}
		if slices.Equal(key, c.after) {
			return errRepeatedRow
		}
		c.after = key
		if t.Window.contains(key) && !b.routeChangedRow(key, packet) {
			return nil
		}
	}
	b.last = len(b.data)
	b.data = appendPacket(b.data, packet)
	b.count++
	if len(b.data) < batchBytes {
		return nil
	}
	return c.sendBatch(ctx)
}

// decodeKey returns the key of a row packet.
func (c *partScanner) decodeKey(packet []byte) (Key, error) {
	t := c.part.table
	defer clear(c.row) // the values would keep a large row in memory
	if err := t.decoder.decodeRow(packet, &c.scratch, c.row); err != nil {
		return nil, err
	}
	return t.keys.keyOf(c.row)
}

// sendBatch sends the current batch to the Reader.
func (c *partScanner) sendBatch(ctx context.Context) error {
	b := c.batch
	if len(b.kept) > 0 {
		b.key = c.after // a kept row may be the last one
	} else if b.count > 0 && c.part.table.keyed {
		var err error
		if b.key, err = c.decodeKey(b.data[b.last+packetHeaderSize:]); err != nil {
			return err
		}
	}
	c.batch = nil
	// Copy the rows out of a mostly empty buffer, so that thousands of small tables do not each
	// hold a full-size buffer.
	if data := b.data; cap(data) > 2*len(data) {
		b.data = bytes.Clone(data)
		c.reader.buffers.put(data)
	}
	if c.part.table.keyed {
		c.sent += b.count
	} else {
		c.reader.readAhead.adjustReserved(0, b.count)
	}
	return c.deliverBatch(ctx, b)
}

// deliverBatch passes b to the Reader. To avoid reading ahead of a large row, it then waits until
// the Reader needs more rows. The Reader holds back one batch, so deliverBatch also waits after
// the batch that follows a large one.
func (w *worker) deliverBatch(ctx context.Context, b *batch) error {
	var consumed chan struct{}
	if large := len(b.data) >= largebuf.Threshold; large || w.sentLarge {
		consumed = make(chan struct{})
		b.consumed, w.sentLarge = consumed, large || b.count == 0
	}
	select {
	case w.reader.batches <- b:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if consumed == nil {
		return nil
	}
	select {
	case <-consumed:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
