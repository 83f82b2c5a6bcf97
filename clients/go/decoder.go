package cdcd

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Decoder decodes cdcd's Kafka records from JSON or, if Registry is set, from Avro. It detects
// the format of each record, and is safe for concurrent use.
//
// It accepts JSON with or without schemas, Confluent's Avro, and Apicurio's Avro with the id in
// headers. Keys and values must be structs or null. For another format, such as AWS Glue's, build
// the Change yourself, and fill its Unavailable list from the cdcd.unavailable header.
//
// Dates and times are not converted. Without a schema, fractions become decimals, and bytes and
// binary DECIMAL values remain base64.
//
// With ExtractNewRecordState, delete.tombstone.handling.mode must not be drop. Inserts and
// snapshot rows then appear as updates, unless the record has an __op field or header.
type Decoder struct {
	Registry *Registry
}

// Change decodes a change event from a table's topic. For a contract's topic, use [Decoder.Event].
func (d Decoder) Change(ctx context.Context, r Record) (Change, error) {
	key, err := d.decodeRow(ctx, r, "key", r.Key)
	if err != nil {
		return Change{}, err
	}
	value, err := d.decodeRow(ctx, r, "value", r.Value)
	if err != nil {
		return Change{}, err
	}
	if value, err = toEnvelope(r, value); err != nil {
		return Change{}, err
	}
	c := Change{
		Record: r, Op: Op(asString(value["op"])), Key: key,
		Before: asRow(value["before"]), After: asRow(value["after"]), Source: asRow(value["source"]),
		Stream: string(r.Headers["cdcd.stream"]), Transaction: string(r.Headers["cdcd.gtid"]), Context: r.contextHeaders(),
	}
	if !slices.Contains([]Op{Create, Update, Delete, Read, Truncate}, c.Op) {
		return Change{}, r.errorf("unknown op: expected c, u, d, r or t")
	}
	if c.Op == Truncate && value["transaction"] == nil {
		// This TRUNCATE has no END record on the transaction topic, so an Assembler must not
		// wait for one.
		c.Transaction = ""
	}
	if names := r.Headers["cdcd.unavailable"]; len(names) > 0 {
		c.Unavailable = strings.Split(string(names), ",")
	}
	if c.Revision, err = r.intHeader("cdcd.revision"); err != nil {
		return Change{}, err
	}
	c.Seq, err = r.intHeader("cdcd.seq")
	return c, err
}

// Boundary decodes a BEGIN or END record from the transaction topic.
func (d Decoder) Boundary(ctx context.Context, r Record) (Boundary, error) {
	value, err := d.decodeRow(ctx, r, "value", r.Value)
	if err != nil {
		return Boundary{}, err
	}
	b := Boundary{Record: r, Transaction: string(r.Headers["cdcd.gtid"]), End: value["status"] == "END", Counts: map[string]int64{}}
	valid := b.End || value["status"] == "BEGIN"
	tables, _ := value["data_collections"].([]any)
	for _, table := range tables {
		count, ok := asRow(table)["event_count"].(int64)
		b.Counts[asString(asRow(table)["data_collection"])] = count
		valid = valid && ok
	}
	if !valid {
		return Boundary{}, r.errorf("the status field is neither BEGIN nor END: expected a valid record from the transaction topic")
	}
	if b.Transaction == "" {
		return Boundary{}, r.errorf("the cdcd.gtid header is missing: set cdcd.event.headers=true on the connector")
	}
	return b, nil
}

func (d Decoder) decodeRow(ctx context.Context, r Record, side string, data []byte) (Row, error) {
	if side == "value" && (r.isReference() || r.isPart()) {
		return nil, r.errorf("the value is a reference or a part: pass each record through a Resolver first")
	}
	if data == nil {
		return nil, nil
	}
	value, err := d.parse(ctx, r, side, data)
	switch {
	case errors.Is(err, ErrRegistry):
		return nil, err
	case err != nil:
		return nil, r.errorf("%s: %v", side, err)
	case value != nil && asRow(value) == nil:
		return nil, r.errorf("%s: not a struct", side)
	}
	return asRow(value), nil
}

func (d Decoder) parse(ctx context.Context, r Record, side string, data []byte) (any, error) {
	for _, kind := range []string{"globalId", "contentId"} {
		if id := r.Headers["apicurio."+side+"."+kind]; len(id) == 8 {
			return d.Registry.decodeAvro(ctx, fmt.Sprintf("/ids/%ss/%d", kind, binary.BigEndian.Uint64(id)), data)
		}
	}
	if len(data) >= 5 && data[0] == 0 {
		return d.Registry.decodeAvro(ctx, fmt.Sprintf("/schemas/ids/%d", binary.BigEndian.Uint32(data[1:])), data[5:])
	}
	return readJSON(data)
}

// toEnvelope converts a tombstone or a flattened row to a Debezium envelope, and returns an
// existing envelope unchanged. A value counts as an envelope only if its "source", "before" or
// "after" field is a struct, because a flattened row may have columns with those names.
func toEnvelope(r Record, value Row) (Row, error) {
	isStruct := func(name string) bool { return asRow(value[name]) != nil }
	switch {
	case value == nil:
		return Row{"op": "d"}, nil
	case value["op"] != nil && (isStruct("source") || isStruct("before") || isStruct("after")):
		return value, nil
	case value["iodebeziumop"] != nil || (value["schemaId"] != nil && isStruct("payload")):
		return nil, r.errorf("unsupported converter: use JsonConverter or AvroConverter")
	}
	op := cmp.Or(asString(value["__op"]), strings.Trim(string(r.Headers["__op"]), `"`), "u")
	deleted := value["__deleted"]
	delete(value, "__deleted")
	if deleted == "true" || deleted == true || op == "d" {
		return Row{"op": "d", "before": value}, nil
	}
	return Row{"op": op, "after": value}, nil
}

func (r Record) intHeader(header string) (int64, error) {
	if r.Headers[header] == nil {
		return 0, nil
	}
	n, err := strconv.ParseUint(string(r.Headers[header]), 10, 63)
	if err != nil {
		return 0, r.errorf("header %s is not a number", header)
	}
	return int64(n), nil
}

func (r Record) contextHeaders() map[string]string {
	headers := map[string]string{}
	for name, value := range r.Headers {
		reserved := strings.HasPrefix(name, "cdcd.") || strings.HasPrefix(name, "__") || strings.HasPrefix(name, "apicurio.")
		if value != nil && !reserved {
			headers[name] = string(value)
		}
	}
	return headers
}
