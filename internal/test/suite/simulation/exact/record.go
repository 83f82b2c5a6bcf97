package exact

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
)

// Record is a committed Kafka record.
type Record struct {
	Event
	Source Source // zero for a tombstone, and in the topic of a contract
	Commit int64  // the time of its commit marker, which identifies its Kafka transaction
}

// Event is the part of a record that is the same for all servers. Its keys and rows are JSON.
type Event struct {
	Op            string // r, c, u, d or tombstone
	Key           string
	Before, After string
	OtherKey      string // the header that links the halves of a key change
}

const tombstone = "tombstone"

// Source locates a change.
type Source struct {
	Database string `json:"db"`
	Table    string `json:"table"`
	Snapshot string `json:"snapshot"`
	ServerID uint32 `json:"server_id"`
	GTID     string `json:"gtid"`
	Position
	Row int `json:"row"`
}

// Position is an offset in the binlog.
type Position struct {
	File   string `json:"file"`
	Offset uint32 `json:"pos"`
}

func (s Source) table() string { return s.Database + "." + s.Table }

// DecodePartition decodes the committed records of a partition, which must include the markers.
func DecodePartition(raw []*kgo.Record) (records []Record) {
	committed := 0
	for _, r := range raw {
		if !r.Attrs.IsControl() {
			records = append(records, Decode(r))
			continue
		}
		for ; committed < len(records); committed++ {
			records[committed].Commit = r.Timestamp.UnixMilli()
		}
	}
	return records
}

// Decode decodes a change event or the event of a contract. The Op of an invalid one is the error.
func Decode(raw *kgo.Record) Record {
	r := Record{Event: Event{Op: tombstone, Key: string(raw.Key)}}
	for _, h := range raw.Headers {
		if h.Key == newKeyHeader || h.Key == oldKeyHeader {
			r.OtherKey += h.Key + string(h.Value)
		}
	}
	if raw.Value == nil {
		return r
	}
	var e struct {
		Op, Type                      string
		Before, After, Previous, Data image
		Source                        Source
	}
	if err := json.Unmarshal(raw.Value, &e); err != nil {
		e.Op = fmt.Sprintf("%q: %v", raw.Value, err)
	}
	r.Op = cmp.Or(e.Op, map[string]string{"Snapshot": "r", "Created": "c", "Updated": "u", "Deleted": "d"}[e.Type])
	r.Before, r.After, r.Source = string(e.Before+e.Previous), string(e.After+e.Data), e.Source
	if r.Op == "r" {
		r.After = normalize(r.After)
	}
	return r
}

// image is the JSON of a row, or "" for null.
type image string

func (i *image) UnmarshalJSON(text []byte) error {
	*i = image(strings.TrimPrefix(string(text), "null"))
	return nil
}

// normalize sorts the columns of a row and omits its nulls, because DDL may lie between its last change and a snapshot.
func normalize(row string) string {
	var columns map[string]json.RawMessage
	if json.Unmarshal([]byte(row), &columns) != nil {
		return row
	}
	maps.DeleteFunc(columns, func(_ string, value json.RawMessage) bool { return string(value) == "null" })
	text, _ := json.Marshal(columns) // the values were just parsed
	return string(text)
}
