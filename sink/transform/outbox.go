package transform

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If EventRouter gets a truncate event, it writes no record. Debezium fails in this and the
//     next four cases.
//   - If EventRouter gets a NULL in a route.by.field column that has a default, it routes by the
//     default. If route.by.field names a binary column, its bytes are the name.
//   - If EventRouter gets payloads with different schemas for one table.field.event.schema.version,
//     each event keeps its own.
//   - If table.field.event.schema.version names a TINYINT, SMALLINT or BIGINT, the number is used.
//     An empty table.field.event.key means no key.
//   - If table.fields.additional.placement puts the payload column into the envelope as payload, or
//     repeats an item, the field is written once.
//   - If table.field.event.timestamp of EventRouter is the epoch, the time of sending is used,
//     because retention would treat the timestamp 0 as expired.
//   - A skipped update is logged once per table version, and without the key, which is a row value.

// outbox is EventRouter: it converts a row of an outbox table to the event in that row.
// Source: io.debezium.transforms.outbox.EventRouterDelegate.
type outbox struct {
	id, key, payload, timestamp, version, routeBy string // column names

	topic            *java.Rewrite
	placements       []placement
	ignoreMissing    bool   // skip missing columns of table.fields.additional.placement
	tombstoneOnEmpty bool   // an empty payload becomes a tombstone
	onUpdate         string // table.op.invalid.behavior
	expand           *expansion
	tracing          Transform
}

// placement is an item of table.fields.additional.placement.
type placement struct{ column, target, name string }

// The parts of a record to which table.fields.additional.placement can copy a column.
const (
	toHeader    = "header"
	toEnvelope  = "envelope"
	toPartition = "partition"
)

const placementOption = "table.fields.additional.placement"

func newOutbox(o *Options) Transform {
	t := &outbox{
		id: o.readString("table.field.event.id", "id"), key: o.readString("table.field.event.key", "aggregateid"),
		payload: o.readString("table.field.event.payload", "payload"), timestamp: o.readString("table.field.event.timestamp", ""),
		version: o.readString("table.field.event.schema.version", ""), routeBy: o.readString("route.by.field", "aggregatetype"),
		// Debezium passes these two options to Kafka's RegexRouter, which trims whitespace.
		topic: o.compileRewrite("route.topic.regex",
			o.readTrimmed("route.topic.regex", "(?<routedByValue>.*)"), o.readTrimmed("route.topic.replacement", "outbox.event.${routedByValue}")),
		ignoreMissing:    o.readEnum("table.field.additional.missing", "error", "ignore") == "ignore",
		tombstoneOnEmpty: o.readBool("route.tombstone.on.empty.payload", false),
		onUpdate:         o.readEnum("table.op.invalid.behavior", "warn", "error", "fatal"),
		expand:           newExpansion(o),
		tracing:          newTracing(o),
	}
	o.readString("table.field.event.type", "type") // accepted and ignored, as in Debezium
	items := javaSplit(o.readString(placementOption, ""), ",")
	if len(items) == 1 && java.Trim(items[0]) == "" {
		return t
	}
	for _, item := range items {
		parts := splitTrimmed(item, ":")
		if len(parts) < 2 || len(parts) > 3 || !slices.Contains([]string{toHeader, toEnvelope, toPartition}, strings.ToLower(parts[1])) {
			o.addError(placementOption, "%q: want column:header, column:envelope or column:partition, optionally followed by :name", item)
			continue
		}
		p := placement{column: parts[0], target: strings.ToLower(parts[1]), name: parts[0]}
		if len(parts) == 3 {
			p.name = parts[2]
		}
		if p.name == "" && p.target == toEnvelope {
			o.addError(placementOption, "%q: the field name is empty", item)
		}
		t.placements = append(t.placements, p)
	}
	return t
}

func (t *outbox) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() {
		return false, nil
	}
	if !r.IsEnvelope() {
		return true, nil
	}
	row, err := t.insertedRow(c, r)
	if row == nil {
		return false, err
	}
	if _, err := t.tracing.Apply(c, r); err != nil {
		return false, err
	}
	if err := t.checkColumns(row); err != nil {
		return false, err
	}
	r.Headers = append(r.Headers, Header{Name: "id", Value: row.Field(t.id).Defaulted()})
	payload := row.Field(t.payload).Defaulted()
	if t.expand != nil {
		if payload, err = t.expand.expandColumn(c, t.payload, payload); err != nil {
			return false, err
		}
	}
	route, err := askRoute(c, t.routeBy, row.Field(t.routeBy).Defaulted())
	if err != nil {
		return false, err
	}
	if route.Null() {
		return false, rowerror.Mark(fmt.Errorf("route.by.field: column %s is NULL, so the event has no topic; make the application set this column in every outbox row", t.routeBy))
	}
	r.Timestamp, r.Key = t.eventTime(r.Value, row), constantNode(shape.Plain(shape.String), shape.Value{})
	if t.key != "" {
		r.Key = row.Field(t.key).Defaulted()
	}
	if r.Topic, err = t.topic.TryApply(string(route.Bytes)); err != nil {
		return false, err
	}
	t.placeHeadersAndPartition(c, r, row)
	r.Value = payload
	if t.hasPlacement(toEnvelope) {
		if r.Value, err = t.buildEnvelope(c, row, payload, string(route.Bytes)); err != nil {
			return false, err
		}
	}
	return true, t.tombstoneIfEmpty(c, r, payload)
}

// insertedRow returns the after image of an insert or a snapshot row, and nil for any other
// change.
func (t *outbox) insertedRow(c *Context, r *Record) (*shape.Node, error) {
	if _, err := requireField(r.Value, "op"); err != nil {
		return nil, err
	}
	switch knownText(r.Value, "op") {
	case "u":
		return nil, t.reportUpdate(c, r)
	case "d":
		return nil, nil
	}
	row, err := requireField(r.Value, envelopeAfter)
	if err != nil || row.IsNull() {
		return nil, err
	}
	return row, nil
}

func (t *outbox) reportUpdate(c *Context, r *Record) error {
	level := zap.WarnLevel
	switch t.onUpdate {
	case "fatal":
		return errors.New("an UPDATE changed the outbox table, and table.op.invalid.behavior is fatal; set it to warn to skip updates")
	case "error":
		level = zap.ErrorLevel
	}
	c.log.Log(level, "skipping updates to outbox rows; only inserts produce events", zap.String("topic", r.Topic))
	return nil
}

// checkColumns returns an error if a column that an option names is missing or has the wrong type.
func (t *outbox) checkColumns(row *shape.Node) error {
	var errs []error
	check := func(option, name string, kinds ...shape.Kind) {
		switch s := row.Schema.Field(name); {
		case s == nil:
			errs = append(errs, fmt.Errorf("%s: the outbox table has no published column %s; check this option and the column filters", option, name))
		case kinds != nil && !slices.Contains(kinds, s.Kind):
			errs = append(errs, fmt.Errorf("%s: column %s has the type %s; want %s", option, name, s, shape.Plain(kinds[0])))
		}
	}
	check("table.field.event.payload", t.payload)
	check("table.field.event.id", t.id)
	check("route.by.field", t.routeBy)
	if t.key != "" && row.Schema.Field(t.key) == nil {
		errs = append(errs, fmt.Errorf("table.field.event.key: the outbox table has no published column %s; set this option to the key column, or to an empty value for events without a key", t.key))
	}
	if t.timestamp != "" {
		check("table.field.event.timestamp", t.timestamp)
		if s := row.Schema.Field(t.timestamp); s != nil && s.Kind != shape.Int64 {
			errs = append(errs, t.timestampTypeError(s))
		}
	}
	if t.version != "" && t.hasPlacement(toEnvelope) {
		check("table.field.event.schema.version", t.version, shape.Int32, shape.Int8, shape.Int16, shape.Int64)
	}
	for _, p := range t.placements {
		switch {
		case t.ignoreMissing && row.Schema.Field(p.column) == nil:
		case p.target == toPartition:
			check(placementOption, p.column, shape.Int32)
		default:
			check(placementOption, p.column)
		}
	}
	return cmp.Or(errs...)
}

// hasPlacement reports whether table.fields.additional.placement copies any column to the
// target: header, envelope or partition.
func (t *outbox) hasPlacement(target string) bool {
	return slices.ContainsFunc(t.placements, func(p placement) bool { return p.target == target })
}

// askRoute returns the value of the column in route.by.field, which may be null.
func askRoute(c *Context, name string, column *shape.Node) (shape.Value, error) {
	if s := column.Schema; s.Kind != shape.String && (s.Kind != shape.Bytes || s.Name != "") {
		return shape.Value{}, fmt.Errorf("route.by.field: column %s has the type %s; want a string", name, s)
	}
	return c.AskNode(column)
}

func (t *outbox) placeHeadersAndPartition(c *Context, r *Record, row *shape.Node) {
	if r.Partition != nil && r.Partition.Schema.Name != partition02 {
		r.Partition = nil
	}
	for _, p := range t.placements {
		switch column := row.Field(p.column); {
		case column == nil:
		case p.target == toHeader:
			r.Headers = append(r.Headers, Header{Name: p.name, Value: column.Defaulted()})
		case p.target == toPartition:
			if c.legacyKeys {
				column = column.Defaulted()
			}
			r.Partition = partitionFromColumn(p.column, column)
		}
	}
}

// differsFrom02 reports whether partitions can differ from cdcd 0.2. They can if a column
// selects the partition, because 0.2 replaced a NULL with the column's default.
func (t *outbox) differsFrom02() bool { return t.hasPlacement(toPartition) }

func partitionFromColumn(name string, column *shape.Node) *shape.Node {
	return computedNode(shape.Plain(shape.Int32), column, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
		if v.Int64() < 0 {
			return v, rowerror.Mark(problem.Errorf("transform.partition", "a transform chose a negative partition from column %s", name))
		}
		return v, nil
	})
}

// buildEnvelope returns a struct with the outbox payload and the columns that
// table.fields.additional.placement puts in the envelope.
func (t *outbox) buildEnvelope(c *Context, row, payload *shape.Node, route string) (*shape.Node, error) {
	name := row.Schema.Name
	dot := strings.LastIndexByte(name, '.') + 1
	f := fields{schema: &shape.Schema{Kind: shape.Struct, Name: name[:dot] + route + "." + name[dot:]}}
	f.add("payload", payload)
	for i, p := range t.placements {
		if column := row.Field(p.column); column != nil && p.target == toEnvelope && !slices.Contains(t.placements[:i], p) {
			f.add(p.name, column.Defaulted())
		}
	}
	if t.version != "" {
		version, err := c.AskNode(row.Field(t.version))
		if err != nil {
			return nil, err
		}
		f.schema.Version, f.schema.ZeroVersion = int(version.Int64()), !version.Null() && version.Int64() == 0
	}
	return f.buildStruct(), nil
}

// eventTime returns the record's timestamp: the column named by table.field.event.timestamp, or
// the change event's ts_ms if that option is unset or the column is NULL.
func (t *outbox) eventTime(envelope, row *shape.Node) *shape.Node {
	// A missing ts_ms is reported later, and only if the timestamp column is NULL.
	processed, missing := requireField(envelope, "ts_ms")
	if t.timestamp == "" {
		return processed
	}
	column := row.Field(t.timestamp)
	perMilli := ticksPerSecond(column.Schema.Name) / 1000
	return &shape.Node{Schema: shape.Plain(shape.Int64), Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		switch v, err := column.Value(r); {
		case err != nil:
			return v, err
		case v.Null() && missing != nil:
			return v, missing
		case v.Null():
			return processed.Value(r)
		case perMilli == 0 || column.Schema.Name == shape.TimestampName:
			return v, t.timestampTypeError(column.Schema)
		default:
			return shape.Integer(shape.Int64, v.Int64()/perMilli), nil
		}
	})}
}

func (t *outbox) timestampTypeError(s *shape.Schema) error {
	return fmt.Errorf("table.field.event.timestamp: column %s has the type %s; "+
		"remove this option, or use a DATETIME column without cdcd.exact.values and with the default time.precision.mode", t.timestamp, s)
}

func (t *outbox) tombstoneIfEmpty(c *Context, r *Record, payload *shape.Node) error {
	if !t.tombstoneOnEmpty {
		return nil
	}
	empty, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := payload.Value(row)
		return shape.Flag(v.Null() || (v.Kind == shape.String && isBlank(v.Bytes))), err
	})
	if err == nil && empty.Num != 0 {
		r.Value = nil
	}
	return err
}

// isBlank reports whether String.trim would leave nothing of text.
func isBlank(text []byte) bool {
	return !slices.ContainsFunc(text, func(c byte) bool { return c > ' ' })
}
