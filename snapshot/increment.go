package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/internal/base/throttle"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// These errors mean that a table cannot be snapshotted incrementally.
var (
	// ErrNoKey means that the table has no key that can order its rows.
	ErrNoKey = problem.New("snapshot.table-failed", "the table has no key by which its rows can be read in order")
	// ErrSurrogate means that the surrogate key column is unusable.
	ErrSurrogate = problem.New("snapshot.table-failed", "rows cannot be read in the order of the surrogate key")
)

// ChunkReader reads a table chunk by chunk for an incremental snapshot. It is immutable, and
// valid for one version of the table definition.
type ChunkReader struct {
	table   *schema.Table
	filter  string // an SQL condition on the rows; "" for all rows
	decoder *decoder
	outputs *Outputs
	order   keyCodec // the columns by which rows are ordered
	unique  bool     // the ORDER BY columns identify a row uniquely
	keys    *KeySet  // nil unless the reader is from NewLookup

	usesDefaults bool // see WithDefinition

	keyCondition func([]Key) string // returns the filter for some of keys
}

// NewIncrement prepares an incremental snapshot of the rows of t that match filter. Rows are
// ordered by the surrogate key column, if any, and then by the table's key. It returns
// ErrNoKey, ErrSurrogate, or an error for a column that cannot be decoded.
func NewIncrement(t *schema.Table, surrogate, filter string) (*ChunkReader, error) {
	i := &ChunkReader{table: t, filter: filter, unique: len(t.Key) > 0}
	columns := t.Key
	if surrogate != "" {
		at := t.Column(surrogate)
		if at < 0 || t.Columns[at].Nullable {
			return nil, fmt.Errorf("%w: table %s has no NOT NULL column named %s", ErrSurrogate, t.ID, surrogate)
		}
		if len(t.Key) == 0 && t.Columns[at].Collation != "" {
			return nil, fmt.Errorf("%w: table %s has no key, and column %s is a string whose equality depends on its collation; choose a non-string column", ErrSurrogate, t.ID, surrogate)
		}
		columns = append([]int{at}, slices.DeleteFunc(slices.Clone(columns), func(c int) bool { return c == at })...)
	}
	var ok bool
	if i.order, ok = newKeyCodecFor(t, columns); !ok {
		return nil, fmt.Errorf("%w: %s", ErrNoKey, t.ID)
	}
	var err error
	i.decoder, err = newDecoder(t, columns)
	return i, err
}

// WithFloats returns a copy of i that reads FLOAT columns at full precision instead of the six
// digits that the server prints.
func (i *ChunkReader) WithFloats() (*ChunkReader, error) {
	all := *i
	exact := i.order.columns
	if len(exact) == 0 {
		exact = i.table.Key
	}
	var err error
	all.decoder, err = newDecoder(i.table, withFloats(i.table, exact))
	if err == nil && len(i.decoder.unrounded) > 0 {
		all.decoder = all.decoder.withUnrounded(i.table)
	}
	return &all, err
}

// WithFlavor returns a copy of i for a server of the given flavor; the default is MySQL. It must
// follow WithFloats.
func (i *ChunkReader) WithFlavor(flavor event.Flavor) *ChunkReader {
	next := *i
	next.decoder = i.decoder.forFlavor(flavor)
	return &next
}

// ForMySQL56 returns a copy of i for a server older than MySQL 5.7.
func (i *ChunkReader) ForMySQL56() *ChunkReader {
	next := *i
	next.order = i.order.forMySQL56()
	return &next
}

// WithOutputs returns a copy of i that reads rows for the given outputs. It must follow WithFloats.
func (i *ChunkReader) WithOutputs(outputs *Outputs) *ChunkReader {
	next := *i
	next.outputs, next.decoder = outputs, i.decoder.forOutputs(i.table, outputs)
	return &next
}

// Chunk holds consecutive rows of a table. It is not safe for concurrent use.
type Chunk struct {
	increment *ChunkReader
	packets   [][]byte // length-prefixed row packets; nil for a row removed by Drop
	keys      []string // each row's key, to find rows that changed in the binlog
	last      Key
	full      bool // the chunk reached its row or byte limit
	size      int
	usage     throttle.Usage
	err       error
}

// Usage returns the size of the query's result, including rows that did not fit in the chunk.
func (c *Chunk) Usage() throttle.Usage { return c.usage }

// Last returns the key of the last row, or nil if the chunk is empty.
func (c *Chunk) Last() Key { return c.last }

// Full reports whether the chunk reached its limit, so that more rows may follow.
func (c *Chunk) Full() bool { return c.full }

// Read returns the number of rows read from the server, including those that [Chunk.Drop]
// removed.
func (c *Chunk) Read() int { return len(c.packets) }

// LastKey returns the table's greatest key, or nil if the table is empty.
func (i *ChunkReader) LastKey(ctx context.Context, s Session) (Key, error) {
	rows, err := s.Query(ctx, i.addWhere(i.order.selectKeys(nil, nil), nil, nil)+" "+i.order.orderByDescending()+" LIMIT 1")
	if err != nil || len(rows) == 0 {
		return nil, redactError(err)
	}
	return i.order.keyFromResult(rows[0]), nil
}

// Count returns the number of rows up to and including the given key. It stops counting at the
// given limit.
func (i *ChunkReader) Count(ctx context.Context, s Session, to Key, limit int) (int64, error) {
	rows, err := s.Query(ctx, "SELECT COUNT(*) FROM ("+i.addWhere("SELECT 1 FROM "+i.order.fromClause(), nil, to)+" LIMIT "+strconv.Itoa(limit)+") AS counted")
	if err != nil || len(rows) == 0 {
		return 0, redactError(err)
	}
	return strconv.ParseInt(rows[0][0].String, 10, 64)
}

// Chunk reads the next rows of the key range (after, to]. The rows and bytes arguments limit
// the chunk's size, but the first row is included however large it is.
func (i *ChunkReader) Chunk(ctx context.Context, s Session, after, to Key, rows, bytes int) (*Chunk, error) {
	c := &Chunk{increment: i}
	values, spare := make([]event.Value, len(i.table.Columns)), []byte(nil)
	err := i.streamChunk(ctx, s, after, to, rows, func(packet []byte) error {
		c.usage.Rows++
		c.usage.Bytes += len(packet)
		// Returning an error would close the connection, so read and discard the remaining
		// rows.
		if c.full = c.full || (len(c.packets) > 0 && c.size+len(packet) > bytes); !c.full && c.err == nil {
			c.err = c.addRow(packet, values, &spare)
		}
		return nil
	})
	if err := cmp.Or(err, c.err); err != nil {
		return nil, redactError(err)
	}
	c.full = c.full || c.usage.Rows == rows
	if c.full && !i.unique {
		err = c.trimLastKey()
	}
	return c, err
}

// selectRange returns the query for the first rows of the key range (after, to].
func (i *ChunkReader) selectRange(after, to Key, rows int) (string, error) {
	ordered := i.Ordered()
	if after != nil && (!ordered || len(after) != len(i.order.parts)) {
		return "", fmt.Errorf("%w: the stored snapshot key of table %s does not match its current key columns", event.ErrDamaged, i.table.ID)
	}
	from := schema.Backquoted(i.table.ID)
	if ordered && (i.keys == nil || slices.Equal(i.keys.columns, i.order.columns)) { // other columns need another index
		from = i.order.fromClause()
	}
	query := i.addWhere("SELECT "+i.decoder.selectList()+" FROM "+from, after, to)
	if ordered {
		query += " " + i.order.orderBy()
	}
	return query + " LIMIT " + strconv.Itoa(rows), nil
}

// addWhere appends the key range and the filter to a query as a WHERE clause.
func (i *ChunkReader) addWhere(query string, after, to Key) string {
	var conditions []string
	if where := i.order.rangeCondition(after, to); where != "" {
		conditions = append(conditions, where)
	}
	if i.filter != "" {
		conditions = append(conditions, "("+i.filter+"\n)")
	}
	if len(conditions) == 0 {
		return query
	}
	return query + " WHERE " + strings.Join(conditions, " AND ")
}

func (c *Chunk) addRow(packet []byte, values []event.Value, spare *[]byte) error {
	i := c.increment
	if err := i.decoder.decodeRow(packet, spare, values); err != nil {
		return problem.Locatef("table %s: %w", i.table.ID, err)
	}
	var err error
	if c.last, err = i.order.keyOf(values); err != nil {
		return err
	}
	identity := c.last
	if keys, keyed := newKeyCodec(i.table); keyed {
		if identity, err = keys.keyOf(values); err != nil {
			return err
		}
	}
	c.keys = append(c.keys, identity.mapKey())
	c.packets = append(c.packets, appendPacket(nil, packet))
	c.size += len(packet)
	clear(values) // they would keep a large packet in memory
	return nil
}

// trimLastKey removes all rows that have the chunk's last key value, and leaves them for the
// next chunk. The key is not unique, so more rows with that value may follow. The next chunk
// starts after the last key, and would otherwise skip those rows.
func (c *Chunk) trimLastKey() error {
	n := len(c.keys)
	for n > 0 && c.keys[n-1] == c.last.mapKey() {
		n--
	}
	if n == 0 {
		return fmt.Errorf("%w: in table %s, the rows with one surrogate key value fill a whole chunk; "+
			"choose a more selective surrogate-key, or raise incremental.snapshot.chunk.size", ErrSurrogate, c.increment.table.ID)
	}
	c.packets, c.keys = c.packets[:n], c.keys[:n]
	c.last = strings.Split(c.keys[n-1], "\x00")
	return nil
}

// Drop removes the rows that the stream has published or deleted while the chunk was read, according
// to t. It returns ErrWindow if the changed keys are unknown.
func (c *Chunk) Drop(t *ChangedKeys) error {
	switch {
	case t == nil:
		return nil
	case t.unknown:
		return fmt.Errorf("%w: rows of %s changed while the chunk was being read", ErrWindow, c.increment.table.ID)
	}
	for n, key := range c.keys {
		if t.omits(key) {
			c.packets[n] = nil
		}
	}
	return nil
}

// UnchangedRows returns the chunk's rows for each output, except the changed rows that the stream has
// published to that output. It fails like [Chunk.Drop].
func (c *Chunk) UnchangedRows(changed *ChangedKeys, meta event.Meta) (out []*event.Rows, err error) {
	outputs := c.increment.outputs.All()
	for i, o := range outputs {
		own := *c
		own.packets = slices.Clone(c.packets)
		if err := own.Drop(changed.forOutput(o.Name)); err != nil {
			return nil, err
		}
		for _, r := range own.Rows(meta) {
			r.Output, r.Reader.(*packetReader).exact = o.Name, o.IsContract()
			r.Secondary = i < len(outputs)-1
			out = append(out, r)
		}
	}
	return out, nil
}

// Rows returns the chunk's rows in order, except those that [Chunk.Drop] removed.
func (c *Chunk) Rows(meta event.Meta) (out []*event.Rows) {
	var buffer []byte
	flush := func() {
		if len(buffer) > 0 {
			out = append(out, &event.Rows{
				Table: c.increment.table, Op: event.Read, Meta: meta, Size: len(buffer), Reader: newPacketReader(c.increment.decoder, buffer),
			})
		}
		buffer = nil
	}
	for _, p := range c.packets {
		if len(p) >= largebuf.Threshold { // a large row is not copied
			flush()
			buffer = p
		} else {
			buffer = append(buffer, p...)
		}
		if len(buffer) >= batchBytes {
			flush()
		}
	}
	flush()
	return out
}
