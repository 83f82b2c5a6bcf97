package kafka

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/s2"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/sink/target"
)

// stateFormat is the version of the state record format. Later versions are rejected.
const stateFormat = 1

// stateKey is the Kafka key of the records that store the connector's position. They all share
// this key, so compaction keeps only the latest position.
const stateKey = "state"

// ModeExactlyOnce is the StateRecord.Mode that a transactional sink writes.
const ModeExactlyOnce = "exactly_once"

// envelope is the JSON wrapper that stores a StateRecord with its checksum. marshalState builds
// it by concatenation, because json.Marshal would needlessly parse Data again.
type envelope struct {
	CRC  string          `json:"crc"`
	Data json.RawMessage `json:"data"`
}

// compressThreshold is the minimum size at which a state topic record is compressed. Without
// compression, a record that lists every table of a snapshot could exceed max.message.bytes.
//
// A reader detects compression by the first byte. JSON starts with '{'. A compressed value
// starts with a varint length, which at this size has its high bit set.
const compressThreshold = 16 << 10

// maxState limits the decompressed size of a state record.
const maxState = 64 << 20

func checksum(b []byte) string { return fmt.Sprintf("%08x", crc32.Checksum(b, castagnoli)) }

func marshalState(r target.StateRecord) ([]byte, error) {
	data, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	value := slices.Concat([]byte(`{"crc":"`), []byte(checksum(data)), []byte(`","data":`), data, []byte("}"))
	if len(value) >= compressThreshold {
		return s2.EncodeBetter(nil, value), nil
	}
	return value, nil
}

func parseState(value []byte) (target.StateRecord, error) {
	var (
		e envelope
		r target.StateRecord
	)
	if len(value) > 0 && value[0]&0x80 != 0 {
		plain, err := decompressValue(value, maxState)
		if err != nil {
			return r, fmt.Errorf("state record: %w", err)
		}
		value = plain
	}
	if err := json.Unmarshal(value, &e); err != nil {
		return r, fmt.Errorf("state record: %w", err)
	}
	if got := checksum(e.Data); got != e.CRC {
		return r, problem.Errorf("state.corrupt", "state record: checksum is %s and should be %s: another program wrote or modified the record", got, e.CRC)
	}
	var format struct {
		V int `json:"v"`
	}
	if err := json.Unmarshal(e.Data, &format); err != nil {
		return r, fmt.Errorf("state record: %w", err)
	}
	if format.V != stateFormat {
		return r, fmt.Errorf("state record: format %d is not supported, only format %d; use the cdcd release that wrote it, or a later one", format.V, stateFormat)
	}
	if err := json.Unmarshal(e.Data, &r); err != nil {
		return r, fmt.Errorf("state record: %w", err)
	}
	return r, nil
}

// tableKey returns the state topic key for the table definition t. It includes a checksum, so
// that two definitions get different keys even if a version number is reused.
func tableKey(t target.TableRecord) string {
	return tablePrefix + strconv.FormatUint(uint64(t.Version), 10) + "/" + checksum(t.Data)
}

func compressTable(t target.TableRecord) []byte { return s2.EncodeBetter(nil, t.Data) }

// maxTable limits the decompressed size of a table definition in the state topic.
const maxTable = 16 << 20

func parseTable(key string, value []byte) (target.TableRecord, error) {
	version, sum, ok := strings.Cut(strings.TrimPrefix(key, tablePrefix), "/")
	n, err := strconv.ParseUint(version, 10, 64)
	if !ok || err != nil {
		return target.TableRecord{}, fmt.Errorf("table definition in the state topic: invalid key %q", key)
	}
	t := target.TableRecord{Version: event.TableVersion(n)}
	if t.Data, err = decompressValue(value, maxTable); err != nil {
		return t, fmt.Errorf("cannot decompress table definition %s in the state topic: %w", key, err)
	}
	if checksum(t.Data) != sum {
		return t, problem.Errorf("state.corrupt", "table definition %s in the state topic: unexpected checksum %s: another program wrote or modified the record", key, checksum(t.Data))
	}
	return t, nil
}

var errSize = errors.New("exceeds the size limit")

// decompressValue decompresses an S2 block. It fails if the result would exceed limit bytes.
func decompressValue(packed []byte, limit int) ([]byte, error) {
	if size, err := s2.DecodedLen(packed); err != nil || size > limit {
		return nil, fmt.Errorf("decompress %d bytes: %w", size, cmp.Or(err, errSize))
	}
	return s2.Decode(nil, packed)
}

// Errors about the state topic.
var (
	// ErrForeignState means that the last state record was written by another cdcd cluster or
	// in another Kafka cluster.
	ErrForeignState = problem.New("state.foreign", "sink: the state topic belongs to another cluster")
	// ErrStateTopic means that the state topic is misconfigured, was deleted or cannot be
	// created.
	ErrStateTopic = target.Permanent(problem.New("state.invalid-topic", "sink: invalid state topic"))
)

// checkOrigin returns ErrForeignState if r was written by a different cdcd cluster, or was
// copied from a different Kafka cluster.
func checkOrigin(r target.StateRecord, c TxnConfig, kafkaID string) error {
	switch {
	case r.Cluster != c.Cluster:
		advice := problem.Advise("rename this connector or, if that cluster no longer exists, adopt the topic's position with %s, then run %s",
			problem.ResetOffsets("kafka"), problem.Repair())
		return problem.Explain(problem.Kind{Advice: advice}.Errorf("%w: %s was written by cluster.name %q, but this node's cluster.name is %q",
			ErrForeignState, target.StateTopic(c.Connector), r.Cluster, c.Cluster), c.Connector)
	case r.Kafka != kafkaID:
		advice := problem.Advise("Rewind to a time before the first change that may be missing with %s, then run %s", problem.ResetOffsets("TIME"), problem.Repair())
		return problem.Explain(problem.Kind{Advice: advice}.Errorf("%w: %s was written in Kafka cluster %s, but is now in Kafka cluster %s, whose topics may lack the latest changes",
			ErrForeignState, target.StateTopic(c.Connector), r.Kafka, kafkaID), c.Connector)
	}
	return nil
}
