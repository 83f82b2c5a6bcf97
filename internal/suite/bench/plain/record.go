package main

import (
	"encoding/json"
	"time"

	"github.com/segmentio/kafka-go"
)

// record is the value of a record.
type record struct {
	Op     string         `json:"op"`
	TS     int64          `json:"ts_ms"`
	Source source         `json:"source"`
	Before map[string]any `json:"before"`
	After  map[string]any `json:"after"`
}

// source says where a change comes from.
type source struct {
	Database string `json:"db"`
	Table    string `json:"table"`
	TS       int64  `json:"ts_ms"`
	File     string `json:"file"`
	Position uint32 `json:"pos"`
}

// message makes the record of a change; before and after may be nil.
func (c *copier) message(op string, s source, before, after []any) (m kafka.Message, err error) {
	r := record{Op: op, TS: time.Now().UnixMilli(), Source: s, Before: c.row(before), After: c.row(after)}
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

// row names the values of a row. Bytes are text here.
func (c *copier) row(values []any) map[string]any {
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
