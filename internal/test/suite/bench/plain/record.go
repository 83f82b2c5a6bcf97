package main

import (
	"encoding/json"
	"time"

	"github.com/segmentio/kafka-go"
)

// record is the JSON value of a Kafka record.
type record struct {
	Op     string         `json:"op"`
	TS     int64          `json:"ts_ms"`
	Source source         `json:"source"`
	Before map[string]any `json:"before"`
	After  map[string]any `json:"after"`
}

// source identifies the origin of a change.
type source struct {
	Database string `json:"db"`
	Table    string `json:"table"`
	TS       int64  `json:"ts_ms"`
	File     string `json:"file"`
	Position uint32 `json:"pos"`
}

// encodeMessage encodes a change as a Kafka record. before and after may be nil.
func (c *publisher) encodeMessage(op string, s source, before, after []any) (m kafka.Message, err error) {
	r := record{Op: op, TS: time.Now().UnixMilli(), Source: s, Before: c.rowToMap(before), After: c.rowToMap(after)}
	r.Source.Database, r.Source.Table = c.database, c.table
	row, key := r.After, map[string]any{}
	if row == nil {
		row = r.Before
	}
	for _, name := range c.keys {
		key[name] = row[name]
	}
	if m.Key, err = json.Marshal(key); err != nil {
		return m, err
	}
	m.Value, err = json.Marshal(r)
	return m, err
}

// rowToMap maps column names to a row's values. It converts byte slices to strings.
func (c *publisher) rowToMap(values []any) map[string]any {
	if values == nil {
		return nil
	}
	row := make(map[string]any, len(values))
	for i, v := range values {
		if text, ok := v.([]byte); ok {
			v = string(text)
		}
		row[c.columns[i]] = v
	}
	return row
}
