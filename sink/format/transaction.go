package format

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/base/largebuf"
	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - On MariaDB and without GTIDs, BEGIN has its own event's time instead of the previous event's,
//     so that a replay writes the same record.
//   - DDL and XA transactions on MariaDB have no BEGIN, because no END would follow.
//   - The hash order of data_collections depends on this transaction, not on the largest one so
//     far. The orders match up to 12 tables.

// Transactions writes transaction metadata: the records of the transaction topic, and the
// "transaction" field of each change event. It is immutable.
// Source: TransactionMonitor, AbstractTransactionStructMaker.
type Transactions struct {
	*feed

	encoder *Encoder
}

// Transactions returns the writer of the transaction topic. name is the value of
// topic.transaction, which is appended to the topic prefix.
func (enc *Encoder) Transactions(name string) *Transactions {
	id, count := shape.Field{Name: "id", Schema: shape.Plain(shape.String)}, shape.Plain(shape.Int64)
	collection := shape.StructOf("event.collection",
		shape.Field{Name: "data_collection", Schema: id.Schema}, shape.Field{Name: "event_count", Schema: count}).Maybe()
	key := enc.commonSchema("TransactionMetadataKey", id)
	value := enc.commonSchema("TransactionMetadataValue",
		shape.Field{Name: "status", Schema: id.Schema}, id,
		shape.Field{Name: "event_count", Schema: count.Maybe()},
		shape.Field{Name: "data_collections", Schema: shape.ArrayOf(collection).Maybe()},
		shape.Field{Name: "ts_ms", Schema: count})
	return &Transactions{encoder: enc, feed: enc.newFeed(enc.cfg.TopicPrefix+enc.cfg.TopicDelimiter+name, key, value, false)}
}

// Begin appends the BEGIN record of a source transaction.
func (t *Transactions) Begin(b *Batch, id string, ms int64) error {
	return t.appendBoundary(b, "BEGIN", id, ms, nil)
}

// End appends the END record of a transaction, with the event counts in c.
func (t *Transactions) End(b *Batch, c *Counts, ms int64) error {
	return t.appendBoundary(b, "END", c.ID, ms, c)
}

func (t *Transactions) appendBoundary(b *Batch, status, id string, ms int64, c *Counts) error {
	room := &b.scratch.room
	room.Reset()
	key, value := room.Fields(1), room.Fields(5)
	key.Items[0] = room.Text(id)
	value.Items[0], value.Items[1], value.Items[4] = room.Text(status), key.Items[0], shape.Integer(shape.Int64, ms)
	if c != nil {
		value.Items[2], value.Items[3] = shape.Integer(shape.Int64, c.total), c.dataCollections(room)
	}
	return t.appendRecord(b, &key, &value, 0)
}

// Counts returns the event counters for a source transaction, initialized with the given
// per-table counts.
func (t *Transactions) Counts(id string, tables []event.TableCount) *Counts {
	c := NewCounts(id, tables)
	block := t.encoder.block
	block.Path = []int{blockIndex}
	c.block.size, c.block.write = t.encoder.value.Gap(block)
	return c
}

// Counts holds the number of events in a transaction so far, in total and per table. The counts
// do not depend on how the records were split into chunks.
type Counts struct {
	ID     string
	Tables []event.TableCount // in the order of their first event
	total  int64
	index  map[schema.ID]int // index into Tables

	// block inserts the transaction metadata into records that use the deprecated Record.Block
	// field.
	block lateField
	room  shape.Arena
	last  shape.Value // the result of lastBlock
}

// NewCounts is like [Transactions.Counts], but assumes the JSON converter.
func NewCounts(id string, tables []event.TableCount) *Counts {
	c := &Counts{ID: id, Tables: slices.Clone(tables), index: map[schema.ID]int{}}
	for i, t := range c.Tables {
		c.index[t.Table] = i
		c.total += t.Events
	}
	c.block.size, c.block.write = json.Converter{}.Gap(transactionBlock())
	return c
}

// Add counts n changes of a table whose records were dropped by transforms; see
// [Batch.Dropped].
func (c *Counts) Add(table schema.ID, n int) { c.add(c.tableIndex(table), n) }

func (c *Counts) add(table, n int) {
	c.total += int64(n)
	c.Tables[table].Events += int64(n)
}

func (c *Counts) tableIndex(id schema.ID) int {
	i, ok := c.index[id]
	if !ok {
		i = len(c.Tables)
		c.index[id] = i
		c.Tables = append(c.Tables, event.TableCount{Table: id})
	}
	return i
}

// dataCollections returns the per-table counts for an END record.
func (c *Counts) dataCollections(room *shape.Arena) shape.Value {
	tables := hashOrder(c.Tables)
	list := room.Values(len(tables))
	for i, t := range tables {
		list[i] = room.Fields(2)
		list[i].Items[0], list[i].Items[1] = room.Text(t.Table.String()), shape.Integer(shape.Int64, t.Events)
	}
	return shape.List(list...)
}

// hashOrder sorts the tables as Debezium does: in the iteration order of a java.util.HashMap
// keyed by table name. That order depends on the map's capacity. cdcd sizes the map for each
// transaction, whereas Debezium reuses one map that never shrinks.
func hashOrder(tables []event.TableCount) []event.TableCount {
	out := slices.DeleteFunc(slices.Clone(tables), func(t event.TableCount) bool { return t.Events == 0 })
	return java.MapOrder(out, func(t event.TableCount) string { return t.Table.String() }, 0)
}

// Take appends src.Records[from:to] to b. The records must be changes of one table. If c is not
// nil, Take counts the records in c and fills in their transaction metadata. Calls must
// therefore be in binlog order.
func (b *Batch) Take(src *Batch, from, to int, table schema.ID, c *Counts) error {
	at := 0
	if c != nil {
		at = c.tableIndex(table)
	}
	for i := from; i < to; i++ {
		b.Records = append(b.Records, src.Records[i])
		r := &b.Records[len(b.Records)-1]
		if i == from {
			r.flags &^= flagSharedKey
		} else if r.flags&flagSharedKey != 0 {
			r.Start = b.Records[len(b.Records)-2].Start
			continue
		}
		if r.ValueLen >= largebuf.Threshold {
			if err := b.reserveCopy(r); err != nil {
				return err
			}
		}
		r.Start = int32(len(b.Data))
		b.Data = append(b.Data, src.Key(i)...)
		start, value := len(b.Data), src.Value(i)
		switch {
		case c == nil:
			b.Data = append(b.Data, value...)
		case r.late == nil:
			b.Data = c.appendLegacyValue(b.Data, value, r, at)
		default:
			c.add(at, r.late.changes)
			block := c.lastBlock(at)
			b.Data = r.late.appendValue(b.Data, value, block)
			if r.late.form.headers.late != nil {
				r.Headers = b.scratch.fillHeaders(r.Headers, r.late, block)
			}
			r.setLegacyBlock(0)
		}
		r.late = nil
		if r.ValueLen >= 0 {
			r.ValueLen = int32(len(b.Data) - start)
		}
		if len(b.Data) > maxData {
			return errTooLarge
		}
	}
	return nil
}

// lastBlock returns the "transaction" field (id, total_order, data_collection_order) for the
// most recently counted change. The result is valid until the next call.
func (c *Counts) lastBlock(table int) *shape.Value {
	c.room.Reset()
	c.last = c.room.Fields(3)
	block := &c.last
	block.Items[0] = c.room.Text(c.ID)
	block.Items[1], block.Items[2] = shape.Integer(shape.Int64, c.total), shape.Integer(shape.Int64, c.Tables[table].Events)
	return block
}
