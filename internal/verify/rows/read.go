package rows

import (
	"context"
	"errors"
	"math"
	"slices"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

const (
	firstQueryRows = 2_000 // the LIMIT while the row size is unknown
	maxQueryRows   = 25_000
	queryBytes     = 32 << 20       // the target size of a result
	maxQueryBytes  = 2 * queryBytes // the size at which a result is abandoned

	// A lookup stays within the defaults of range_optimizer_max_mem_size and max_allowed_packet,
	// and below MariaDB's in_predicate_conversion_threshold.
	maxLookupKeys  = 500
	maxLookupBytes = 256 << 10
)

var errResultSize = errors.New("the result exceeds its size limit")

// ReadRange reads the rows that follow a key with one short query. It returns the key after which
// the next call continues, or nil at the end of the table. The first call passes nil. A table whose
// rows cannot be ordered is read with one call.
func (t *Table) ReadRange(ctx context.Context, after snapshot.Key, visit func(*Batch) error) (snapshot.Key, error) {
	return t.readPage(ctx, t.reader, after, visit)
}

// CanReadKeys reports whether the server can find rows by the given columns with an index.
func (t *Table) CanReadKeys(columns []int) bool {
	_, err := snapshot.NewKeySet(t.def, columns, nil)
	return err == nil && slices.ContainsFunc(t.def.Indexes, func(ix schema.Index) bool {
		return len(ix.Columns) > 0 && slices.Contains(columns, t.def.Column(ix.Columns[0]))
	})
}

// ReadKeys reads the rows that have exactly the given keys, in any order. A row that several keys
// identify may be read several times.
func (t *Table) ReadKeys(ctx context.Context, keys []Key, visit func(*Batch) error) error {
	type lookup struct {
		columns []int
		tuples  [][]event.Value
		size    int
	}
	var pending []lookup // one for each list of columns
	for _, key := range keys {
		columns, tuples := key.Values()
		i := slices.IndexFunc(pending, func(l lookup) bool { return slices.Equal(l.columns, columns) })
		if i < 0 {
			i, pending = len(pending), append(pending, lookup{columns: columns})
		}
		l := &pending[i]
		l.tuples, l.size = append(l.tuples, tuples...), l.size+len(key)
		if len(l.tuples) >= maxLookupKeys || l.size >= maxLookupBytes {
			if err := t.readTuples(ctx, l.columns, l.tuples, visit); err != nil {
				return err
			}
			pending = slices.Delete(pending, i, i+1)
		}
	}
	for _, l := range pending {
		if err := t.readTuples(ctx, l.columns, l.tuples, visit); err != nil {
			return err
		}
	}
	return nil
}

func (t *Table) readTuples(ctx context.Context, columns []int, tuples [][]event.Value, visit func(*Batch) error) error {
	keys, err := snapshot.NewKeySet(t.def, columns, tuples)
	if err != nil {
		return err
	}
	reader, err := snapshot.NewLookup(keys)
	if err == nil && t.wholeFloats {
		reader, err = reader.WithFloats()
	}
	for after := snapshot.Key(nil); err == nil; {
		if after, err = t.readPage(ctx, reader, after, visit); after == nil {
			break
		}
	}
	return err
}

// readPage runs one query of reader. If the connection breaks after some rows, the page ends there.
func (t *Table) readPage(ctx context.Context, reader *snapshot.ChunkReader, after snapshot.Key, visit func(*Batch) error) (snapshot.Key, error) {
	limit := firstQueryRows
	if u := t.previous; u.Rows > 0 {
		limit = min(maxQueryRows, max(1, queryBytes/(u.Bytes/u.Rows+1)))
	}
	grant, err := t.db.limiter.Acquire(ctx, limit, t.previous, nil)
	if err != nil {
		return nil, err
	}
	info := &t.db.info
	reader = reader.WithFlavor(info.Flavor)
	if info.Flavor == event.MySQL && info.Release.AtLeast(5, 7, 22) {
		reader = reader.WithEmptyDocuments()
	}
	p := page{table: t, ordered: reader.Ordered(), visit: visit, grant: grant, limit: grant.Rows}
	if !p.ordered {
		p.limit = math.MaxInt
	}
	err = t.db.retryQuery(ctx, func(conn *source.Server) error {
		err := t.withMetadataLock(ctx, conn, func(s snapshot.Session) error {
			return reader.WithDefinition(t.create).Scan(ctx, s, after, p.limit, func(b *snapshot.ScanBatch) error { return p.deliverBatch(ctx, b) })
		})
		if err != nil && p.last != nil { // a retry would repeat rows
			return finalError{err}
		}
		return err
	})
	p.settleGrant()
	switch {
	case p.visitErr != nil:
		return nil, p.visitErr
	case err == nil && p.used.Rows < p.limit:
		return nil, nil
	case err == nil, len(p.last) > 0 && ctx.Err() == nil && (isTransient(err) || errors.Is(err, errResultSize)):
		return p.last, nil
	}
	return nil, t.wrapError(err)
}

// page is the state of one query.
type page struct {
	table    *Table
	ordered  bool
	limit    int
	visit    func(*Batch) error
	visitErr error
	last     snapshot.Key // nil before the first batch
	grant    throttle.Grant
	used     throttle.Usage // read under grant
}

func (p *page) deliverBatch(ctx context.Context, b *snapshot.ScanBatch) (err error) {
	t := p.table
	p.last = b.Last
	p.used.Rows += b.Usage.Rows
	p.used.Bytes += b.Usage.Bytes
	if b.Len > 0 {
		t.batch.scanned = b
		p.visitErr = p.visit(&t.batch)
		t.batch.scanned = nil
	}
	switch {
	case p.visitErr != nil:
		return p.visitErr
	case !p.ordered: // the query has no LIMIT, so it is throttled by reading its result slowly
		p.settleGrant()
		p.used = throttle.Usage{}
		p.grant, err = t.db.limiter.Acquire(ctx, 1, t.previous, nil)
	case p.used.Bytes >= maxQueryBytes && p.used.Rows < p.limit:
		return errResultSize
	}
	return err
}

func (p *page) settleGrant() {
	p.table.db.limiter.Settle(p.grant, p.used)
	if p.used.Rows > 0 {
		p.table.previous = p.used
	}
}
