package format

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/schema"
	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// Transactions writes transaction metadata: the records of the transaction topic,
// and the blocks in the envelopes of a transaction's changes. It is immutable.
// Source: TransactionMonitor, AbstractTransactionStructMaker.
type Transactions struct {
	*feed

	json *JSON
}

// Transactions returns the writer of a transaction topic, whose name is
// topic.transaction after the prefix.
func (j *JSON) Transactions(name string) *Transactions {
	id, count := shape.Field{Name: "id", Schema: shape.Plain(shape.String)}, shape.Plain(shape.Int64)
	collection := shape.StructOf("event.collection",
		shape.Field{Name: "data_collection", Schema: id.Schema}, shape.Field{Name: "event_count", Schema: count}).Maybe()
	key := j.common("TransactionMetadataKey", id)
	value := j.common("TransactionMetadataValue",
		shape.Field{Name: "status", Schema: id.Schema}, id,
		shape.Field{Name: "event_count", Schema: count.Maybe()},
		shape.Field{Name: "data_collections", Schema: shape.ArrayOf(collection).Maybe()},
		shape.Field{Name: "ts_ms", Schema: count})
	return &Transactions{json: j, feed: j.feed(j.cfg.TopicPrefix+j.cfg.TopicDelimiter+name, key, value, false)}
}

// Begin appends the record that opens transaction id.
func (t *Transactions) Begin(b *Batch, id string, ms int64) error {
	return t.emit(b, "BEGIN", id, ms, nil)
}

// End appends the record that closes the counted transaction.
func (t *Transactions) End(b *Batch, c *Counts, ms int64) error {
	return t.emit(b, "END", c.ID, ms, c)
}

func (t *Transactions) emit(b *Batch, status, id string, ms int64, c *Counts) error {
	room := &b.scratch.room
	room.Reset()
	key, value := room.Fields(1), room.Fields(5)
	key.Items[0] = room.Text(id)
	value.Items[0], value.Items[1], value.Items[4] = room.Text(status), key.Items[0], shape.Integer(shape.Int64, ms)
	if c != nil {
		value.Items[2], value.Items[3] = shape.Integer(shape.Int64, c.total), c.collections(room)
	}
	return t.add(b, &key, &value, 0)
}

// Counts goes on counting transaction id after what was counted before.
func (t *Transactions) Counts(id string, tables []event.TableCount) *Counts {
	c := NewCounts(id, tables)
	block := t.json.block
	block.Path = []int{blockIndex}
	c.gap, c.block = t.json.value.Gap(block)
	return c
}

// Counts is how many events a transaction had so far, in all and for each table.
// They follow from the records alone, whatever chunks those came in.
type Counts struct {
	ID     string
	Tables []event.TableCount // in the order of their first event
	total  int64
	index  map[schema.ID]int // into Tables

	gap   int          // how many bytes stand where a block belongs
	block shape.Writer // writes one
	room  shape.Room
	last  shape.Value // the result of place
}

// NewCounts is [Transactions.Counts] for JSON.
func NewCounts(id string, tables []event.TableCount) *Counts {
	c := &Counts{ID: id, Tables: slices.Clone(tables), index: map[schema.ID]int{}}
	for i, t := range c.Tables {
		c.index[t.Table] = i
		c.total += t.Events
	}
	c.gap, c.block = json.Converter{}.Gap(transactionBlock())
	return c
}

// Add counts n changes of a table that have no record: see [Batch.Dropped].
func (c *Counts) Add(table schema.ID, n int) { c.add(c.table(table), n) }

func (c *Counts) add(table, n int) {
	c.total += int64(n)
	c.Tables[table].Events += int64(n)
}

func (c *Counts) table(id schema.ID) int {
	i, ok := c.index[id]
	if !ok {
		i = len(c.Tables)
		c.index[id] = i
		c.Tables = append(c.Tables, event.TableCount{Table: id})
	}
	return i
}

// collections are the counts of the tables, which a BEGIN has not.
func (c *Counts) collections(room *shape.Room) shape.Value {
	tables := hashOrder(c.Tables)
	list := room.Values(len(tables))
	for i, t := range tables {
		list[i] = room.Fields(2)
		list[i].Items[0], list[i].Items[1] = room.Text(t.Table.String()), shape.Integer(shape.Int64, t.Events)
	}
	return shape.List(list...)
}

// hashOrder is the order in which a java.util.HashMap has the tables by name.
// Debezium's map keeps the capacity of the largest transaction that it met since
// its start; this one is as large as this transaction needs.
func hashOrder(tables []event.TableCount) []event.TableCount {
	out := slices.DeleteFunc(slices.Clone(tables), func(t event.TableCount) bool { return t.Events == 0 })
	return java.MapOrder(out, func(t event.TableCount) string { return t.Table.String() }, 0)
}

// Take appends the records from..to-1 of src, which are changes of one table.
// With counts each envelope gets its block: how many events the transaction and
// the table had with it. Only now, in the order of the binlog, is that known; so
// the block is put in while the record is copied.
func (b *Batch) Take(src *Batch, from, to int, table schema.ID, c *Counts) error {
	at := 0
	if c != nil {
		at = c.table(table)
	}
	for i := from; i < to; i++ {
		r := src.Records[i]
		if r.sharesKey && i > from {
			r.Start = b.Records[len(b.Records)-1].Start
			b.Records = append(b.Records, r)
			continue
		}
		r.Start, r.sharesKey = int32(len(b.Data)), false
		b.Data = append(b.Data, src.Key(i)...)
		value := src.Value(i)
		switch {
		case r.Block < 0:
			if c == nil {
				b.Data = append(b.Data, value...)
			} else {
				b.fillLate(&r, value, &src.late[-1-r.Block], c, at)
			}
			if r.ValueLen >= 0 {
				r.ValueLen = int32(len(b.Data)) - r.Start - max(r.KeyLen, 0)
			}
			r.Block = 0
		case c == nil || r.Block == 0:
			b.Data = append(b.Data, value...)
		default:
			c.add(at, 1)
			before := len(b.Data)
			b.Data = c.splice(b.Data, value, len(value)-int(r.Block), at)
			r.ValueLen = int32(len(b.Data) - before)
		}
		if len(b.Data) > maxData {
			return errTooLarge
		}
		b.Records = append(b.Records, r)
	}
	return nil
}

// fillLate counts a transformed record, and appends its value with the transaction block.
func (b *Batch) fillLate(r *Record, value []byte, l *late, c *Counts, table int) {
	c.add(table, l.changes)
	block := c.place(table)
	b.Data = l.fill(b.Data, value, block)
	if l.form.lateHeaders != nil {
		r.Headers = b.fillHeaders(r.Headers, l, block)
	}
}

// splice copies a value with the block at pos.
func (c *Counts) splice(dst, value []byte, pos, table int) []byte {
	dst = c.block(append(dst, value[:pos]...), c.place(table))
	return append(dst, value[pos+c.gap:]...)
}

// place is the block of the event that was counted last. It is valid until the next call.
func (c *Counts) place(table int) *shape.Value {
	c.room.Reset()
	c.last = c.room.Fields(3)
	block := &c.last
	block.Items[0] = c.room.Text(c.ID)
	block.Items[1], block.Items[2] = shape.Integer(shape.Int64, c.total), shape.Integer(shape.Int64, c.Tables[table].Events)
	return block
}

// blockField returns the part of a block that [shape.Late].Field selects.
func blockField(block *shape.Value, field int) *shape.Value {
	if field == 0 {
		return block
	}
	return &block.Items[field-1]
}

// fill copies a value with all that was missing.
func (l *late) fill(dst, value []byte, block *shape.Value) []byte {
	at, start := 0, len(dst)
	fields, next := l.form.fields, 0 // one may be there twice, as text and as a number: they are in order
	for _, g := range l.gaps {
		for i := range fields {
			f := &fields[(next+i)%len(fields)]
			if f.field != g.Field {
				continue
			}
			dst = f.write(append(dst, value[at:g.At]...), blockField(block, f.field))
			at, next = g.At+f.size, next+i+1
			break
		}
	}
	dst = append(dst, value[at:]...)
	if l.form.complete != nil && len(value) > 0 {
		return l.form.complete(dst, start, block)
	}
	return dst
}
