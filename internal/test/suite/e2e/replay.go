package e2e

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// change holds the fields of an event's value that the tests use.
type change struct {
	Op     string `json:"-"`
	Before *row   `json:"before"`
	After  *row   `json:"after"`
}

type row struct {
	ID      int     `json:"id"`
	Version int     `json:"version"`
	Note    *string `json:"note"`
}

// replay applies the records of a table's topic as a consumer would, and detects duplicate and
// missing changes.
type replay struct {
	rows        map[int]row
	seen        map[int]int  // highest value of the version column for each key
	reads       map[int]bool // keys that had a snapshot row
	changes     int
	duplicates  int // changes that were seen before
	gaps        []string
	hasSnapshot bool // with a snapshot, a key's versions need not start at 1
}

func newReplay() *replay {
	return &replay{rows: map[int]row{}, seen: map[int]int{}, reads: map[int]bool{}}
}

// apply processes the next record of a partition. A nil value is a tombstone.
func (r *replay) apply(value []byte) error {
	if value == nil {
		return nil
	}
	c, err := parseChange(value)
	if err != nil {
		return fmt.Errorf("event: %w", err)
	}
	r.changes++
	if c.Op == "r" {
		r.applySnapshotRow(*c.After)
		return nil
	}
	if c.Op == "d" {
		r.checkVersion(c.Before.ID, c.Before.Version, r.seen[c.Before.ID])
		delete(r.rows, c.Before.ID)
		return nil
	}
	r.checkVersion(c.After.ID, c.After.Version, r.seen[c.After.ID]+1)
	r.rows[c.After.ID] = *c.After
	return nil
}

// parseChange parses a record value whose string columns contain only letters. For speed it
// skips the source block, which is most of the value: tests read millions of records.
func parseChange(value []byte) (c change, err error) {
	rows, rest, rowsEnd := bytes.Cut(value, []byte(`,"source":`))
	_, rest, hasOp := bytes.Cut(rest, []byte(`,"op":"`))
	op, _, opEnds := bytes.Cut(rest, []byte(`"`))
	if !rowsEnd || !hasOp || !opEnds {
		return c, errors.New("the source or op field is missing")
	}
	err = json.Unmarshal(slices.Concat(rows, []byte("}")), &c)
	c.Op = string(op)
	return c, err
}

// applySnapshotRow processes a snapshot record. Each key may have only one, and the row's
// version column must equal that of the last change streamed for the key.
func (r *replay) applySnapshotRow(after row) {
	seen, known := r.seen[after.ID]
	switch {
	case r.reads[after.ID], known && after.Version < seen:
		r.duplicates++
	case known && after.Version > seen:
		r.gaps = append(r.gaps, fmt.Sprintf("key %d: snapshot row has version %d after version %d", after.ID, after.Version, seen))
	}
	r.reads[after.ID] = true
	r.seen[after.ID] = max(seen, after.Version)
	r.rows[after.ID] = after
}

// checkVersion compares a row's version column, which counts its changes, with the expected
// value. A lower version is a duplicate. A higher version means that a change is missing,
// except for a key's first record in a run with a snapshot.
func (r *replay) checkVersion(key, version, want int) {
	_, known := r.seen[key]
	switch {
	case !known && r.hasSnapshot:
	case version < want:
		r.duplicates++
	case version > want:
		r.gaps = append(r.gaps, fmt.Sprintf("key %d: version %d after %d", key, version, want-1))
	}
	r.seen[key] = max(r.seen[key], version)
}

// tableOfTopic returns the table name of a workload topic.
func tableOfTopic(topic string) string { return topic[strings.LastIndexByte(topic, '.')+1:] }
