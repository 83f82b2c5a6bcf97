package checker

import (
	"bytes"
	"crypto/sha256"
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
)

// PoisonPrefix marks a row that must become a dead letter instead of an event. One of the row's
// text values is this prefix followed by the letter's key, such as {"id":7}. The row must never be
// updated or deleted.
const PoisonPrefix = "poison "

func isPoison(value sql.RawBytes) bool { return bytes.HasPrefix(value, []byte(PoisonPrefix)) }

// parseValue parses a record's value in the format of its topic.
func (l *log) parseValue(p *partition, raw *rawRecord) (envelope, operation, error) {
	value, err := resolveValue(raw)
	switch table := &l.source.tables[p.table]; {
	case err != nil:
		return envelope{}, 0, err
	case p.topic == table.DeadLetters:
		return parseLetter(value, table)
	case table.Contract && value != nil:
		return parseContractEvent(value)
	}
	return parseEvent(value)
}

// referenceHeader returns the index of the header that marks a stored large value, or -1.
func referenceHeader(raw *rawRecord) int {
	return slices.IndexFunc(raw.headers, func(h rawHeader) bool { return h.name == "cdcd.reference" })
}

// resolveValue returns a record's value, or the file that the record refers to.
func resolveValue(raw *rawRecord) ([]byte, error) {
	i := referenceHeader(raw)
	if i < 0 {
		return raw.value, nil
	}
	value, err := os.ReadFile(strings.TrimPrefix(string(raw.value), "file://"))
	if err != nil {
		return nil, fmt.Errorf("large value: %w", err)
	}
	if got := fmt.Sprintf("size=%d,sha256=%x", len(value), sha256.Sum256(value)); got != string(raw.headers[i].value) {
		return nil, fmt.Errorf("large value %s has %s, want %s", raw.value, got, raw.headers[i].value)
	}
	return value, nil
}

func parseContractEvent(value []byte) (envelope, operation, error) {
	var event struct {
		Type           string
		Previous, Data json.RawMessage
	}
	if err := json.Unmarshal(value, &event); err != nil {
		return envelope{}, 0, fmt.Errorf("contract event: %w", err)
	}
	i := slices.Index([]string{"Created", "Updated", "Deleted", "Snapshot"}, event.Type)
	if i < 0 {
		return envelope{}, 0, fmt.Errorf("contract event: type is %q", event.Type)
	}
	return envelope{before: event.Previous, after: event.Data}, []operation{insert, update, remove, snapshot}[i], nil
}

// parseLetter returns a dead letter's key as the after image.
func parseLetter(value []byte, table *Table) (envelope, operation, error) {
	var letter struct {
		Table, Contract string
		Key             json.RawMessage
	}
	switch err := json.Unmarshal(value, &letter); {
	case err != nil:
		return envelope{}, 0, fmt.Errorf("dead letter: %w", err)
	case table.Contract != (letter.Contract != ""):
		return envelope{}, otherLetter, nil
	case letter.Table != table.Name || (table.Contract && letter.Contract != table.Topic):
		return envelope{}, 0, fmt.Errorf("unexpected dead letter %s", value)
	}
	return envelope{after: letter.Key}, rejected, nil
}
