package repair

import (
	"encoding/base64"
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/schema"
)

// The limits of one [Request].
const (
	MaxKeys  = 8 * BatchKeys
	MaxBytes = 2 << 20 // as JSON
	// BatchKeys is the size of an ordinary request, and the limit of a connector below [Protocol] 5.
	BatchKeys = 1000
)

// ErrRejected means that a request wrote nothing, and that a retry would fail too.
var ErrRejected = errors.New("the connector rejected the request")

// Request makes a connector reread rows and publish their state to one topic. It contains row
// values, so it must not be logged or stored.
type Request struct {
	Table schema.ID `json:"table"`
	Topic string    `json:"topic"` // the change topic after transforms, or a contract's topic
	// Version, if set, must be the table's current version. After DDL, a tuple can select another
	// row, for example by the number of an ENUM member.
	Version schema.Version `json:"version,omitempty"`
	// Columns names the columns that select rows. With a [Record], they must be those of its key.
	Columns []string `json:"columns"`
	Keys    []Key    `json:"keys"`
	// DeleteOnly publishes no row: a key whose row exists fails. The other keys get a bare tombstone if
	// the connector drops or rejects their deletes. It needs [Protocol] 5.
	DeleteOnly bool `json:"deleteOnly,omitempty"`

	// These fields mean that the keys count toward a limit of the daemon's repairs.
	LimitedDeletes bool `json:"-"`
	LimitedWrites  bool `json:"-"`
}

// Key identifies a row.
type Key struct {
	// Tuples holds values for Request.Columns. There are several tuples if a conversion maps them
	// to the same record key.
	Tuples [][]event.Value `json:"tuples"`
	// Record is overwritten with the row, or deleted if no tuple has a row. It may be nil.
	Record *Record `json:"record,omitempty"`
	// Before is empty, or holds a value for each column of Request.Version, for the before image of the
	// delete. An absent value gets a placeholder. It needs [Protocol] 5.
	Before []event.Value `json:"before,omitempty"`
	// KeepsRecord prevents the delete. The key then counts as absent. Release 0.3 rejects the field.
	KeepsRecord bool `json:"keepsRecord,omitempty"`
	// FollowsBefore replaces Record. Before is then a complete row, and the delete gets its key and partition.
	FollowsBefore bool `json:"-"`
}

// MaxSize returns an upper bound of the length of k in JSON.
func (k Key) MaxSize() int {
	const (
		keyText    = len(`{"tuples":[],"before":[],"keepsRecord":true},`)
		recordText = len(`,"record":{"key":null,"partition":2147483647}`)
		valueText  = len(`[{"Kind":255,"Num":18446744073709551615,"Bytes":null}],`)
	)
	size := keyText
	add := func(values []event.Value) {
		for i := range values {
			size += valueText + base64.StdEncoding.EncodedLen(len(values[i].Bytes))
		}
	}
	add(k.Before)
	for _, tuple := range k.Tuples {
		add(tuple)
	}
	if k.Record != nil {
		size += recordText + base64.StdEncoding.EncodedLen(len(k.Record.Key))
	}
	return size
}

// Record identifies a key in the topic.
type Record struct {
	Key       []byte `json:"key"`
	Partition int32  `json:"partition"`
}

// Response accounts for each key of a [Request] once.
type Response struct {
	Published int `json:"published"`
	Deleted   int `json:"deleted"`
	Absent    int `json:"absent"` // keys with neither a row nor a Record
	// Retry holds the indexes of the keys that were skipped, because their rows changed during the
	// request or exceeded its memory limit.
	Retry []int `json:"retry,omitempty"`
	// Failed counts the keys whose records cannot be written, and Reason explains the first.
	Failed int    `json:"failed"`
	Reason string `json:"reason,omitempty"`
	// FailedKeys holds their indexes.
	FailedKeys []int `json:"-"`
	// Unavailable means that Kafka did not respond, so a later request may write the failed keys.
	Unavailable bool `json:"-"`
}

// Validate checks the parts of r that do not depend on the connector.
func (r *Request) Validate() error {
	if r.Table.Name == "" || r.Topic == "" {
		return errors.New("table and topic are required in a repair request")
	}
	if len(r.Keys) == 0 || len(r.Keys) > MaxKeys {
		return fmt.Errorf("the repair request has %d keys; want 1 to %d", len(r.Keys), MaxKeys)
	}
	for i, k := range r.Keys {
		if len(k.Tuples) == 0 {
			return fmt.Errorf("keys[%d] has no tuples; list the values of its key columns", i)
		}
		if len(k.Tuples[0]) == len(r.Keys[0].Tuples[0]) && !k.CanShareRequest(r.Keys[0]) {
			return fmt.Errorf("keys[%d] has invalid dates in other columns than keys[0]; send it in another request", i)
		}
		if k.Record != nil && (k.Record.Key == nil || k.Record.Partition < 0) {
			return fmt.Errorf("keys[%d]: the record has no key or a negative partition", i)
		}
		if len(k.Before) > 0 && r.Version == 0 {
			return fmt.Errorf("keys[%d]: \"before\" requires the table's version in the repair request", i)
		}
	}
	return nil
}
