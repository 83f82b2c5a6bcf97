package differential

import (
	"encoding/binary"
	"fmt"
	"math"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/javatest"
	"cdcd/schema"
	"cdcd/sink/format"
)

const eventMicros = 1_700_000_000_123_456

// encoder is cdcd's side of a case.
type encoder struct {
	json    *format.Encoder
	table   *schema.Table
	plan    format.Plan
	planErr error
}

// newEncoder returns an error if cdcd refuses the configuration.
func newEncoder(properties map[string]string, table *schema.Table) (*encoder, error) {
	cfg, _, err := config.Parse("c", properties)
	if err != nil {
		return nil, err
	}
	cfg.Format.RunID, cfg.Format.Clock = "run", func() int64 { return (eventMicros + 5_000_000) * 1000 }
	e := &encoder{table: table}
	if e.json, err = format.NewEncoder(cfg.Format); err != nil {
		return nil, err
	}
	e.plan, e.planErr = e.json.Plan(table)
	return e, nil
}

func parseTable(statement string) (*schema.Table, error) {
	tracker := schema.New()
	tracker.SetDatabase(database, "utf8mb4", "utf8mb4_bin")
	_, err := tracker.Apply(schema.DDL{Database: database, Statement: statement})
	return tracker.Table(schema.ID{Database: database, Name: tableName}), err
}

func (e *encoder) encode(ch change) (records []javatest.Record, err error) {
	var b format.Batch
	if err := e.append(&b, ch); err != nil {
		return nil, err
	}
	for i := range b.Records {
		r := &b.Records[i]
		record := javatest.Record{Topic: r.Topic.Name, Key: b.Key(i), Value: b.Value(i), Headers: decodeHeaders(r.Headers)}
		if r.Pinned {
			n, _ := r.Partition(math.MaxInt32)
			record.Partition = new(int32(n))
		}
		if r.Timestamp != 0 {
			record.Timestamp = &r.Timestamp
		}
		records = append(records, record)
	}
	return records, nil
}

func (e *encoder) append(b *format.Batch, ch change) error {
	meta := event.Meta{ServerID: 1, File: "binlog.000001", Pos: 400, Micros: eventMicros}
	if ch.op == event.Read {
		meta.Snapshot = event.AnyRow
	} else {
		meta.Txn = &event.Txn{File: meta.File, Pos: 300, Thread: 9, HasThread: true, GTID: "3e11fa47-71ca-11e1-9e33-c80aa9429562:7"}
	}
	ddl := &format.SchemaChange{Meta: &meta, Database: database, SourceDB: database, DDL: "a statement"}
	switch ch.op {
	case opHeartbeat:
		return e.json.Heartbeats("__debezium-heartbeat."+topicPrefix).Append(b, eventMicros/1000)
	case opCreate:
		ddl.Type, ddl.ID, ddl.Table, ddl.Tables = "CREATE", e.table.ID, e.table, new(tableName)
	case opDrop:
		ddl.Type, ddl.ID, ddl.Tables = "DROP", e.table.ID, new(tableName)
	case opDatabase:
	default:
		if e.planErr != nil {
			return e.planErr
		}
		_, err := e.plan.Append(b, &event.Rows{Table: e.table, Op: ch.op, Meta: meta, Reader: &rowReader{change: ch}})
		return err
	}
	return e.json.SchemaChanges().Append(b, ddl, 0)
}

// input returns the records of a change for the JVM.
func (e *encoder) input(ch change) (javatest.Event, error) {
	records, err := e.encode(ch)
	if err != nil {
		return javatest.Event{}, fmt.Errorf("without transforms: %w", err)
	}
	switch ch.op {
	case event.Read:
		return javatest.Event{Records: records, OffsetEntries: 5}, nil
	case opHeartbeat, opCreate, opDrop, opDatabase:
		records[0].Partition = new(int32(0))
	}
	return javatest.Event{Records: records, OffsetEntries: 7}, nil
}

// rowReader yields one change.
type rowReader struct {
	change

	done bool
}

func (r *rowReader) Next(before, after []event.Value) (bool, error) {
	if r.done {
		return false, nil
	}
	copy(before, r.before)
	copy(after, r.after)
	r.done = true
	return true, nil
}

func (r *rowReader) Again() event.RowReader { return &rowReader{change: r.change} }

// decodeHeaders decodes the headers of a v2 record.
func decodeHeaders(b []byte) (headers []javatest.Header) {
	next := func() []byte {
		length, n := binary.Varint(b)
		b = b[n:]
		if length < 0 {
			return nil
		}
		field := b[:length:length]
		b = b[length:]
		return field
	}
	count, n := binary.Varint(b)
	for b = b[n:]; count > 0; count-- {
		headers = append(headers, javatest.Header{Name: string(next()), Value: next()})
	}
	return headers
}
