package connector

import (
	"context"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// storeAtLevel is the store of a cluster at a level.
type storeAtLevel struct {
	*Memory

	level offsets.Level
}

func (storeAtLevel) Cluster() string        { return "test" }
func (s storeAtLevel) Level() offsets.Level { return s.level }

// sessionKeys runs the choice of a session. It returns the key version that the session
// records, and whether it writes the keys of release 0.2.
func sessionKeys(t *testing.T, level offsets.Level, property string, known Stored, last *target.StateRecord) (event.KeyVersion, bool) {
	t.Helper()
	stored := plan.Stored{Raft: known.State, Writer: known.Writer, Tables: known.Tables, Last: last}
	p, err := plan.Make(plan.Input{Config: new(parsed(t, "cdcd.key.compatibility", property)), Stored: stored, Level: level})
	if err != nil {
		t.Fatal(err)
	}
	return p.State.Keys, p.LegacyKeys
}

func raftWithKeys(writer uint64, keys event.KeyVersion) Stored {
	s := mirrored(9)
	s.Writer, s.Session, s.Tables, s.State.Keys = writer, writer, 7, keys
	return s
}

func kafkaWithKeys(session uint64, keys event.KeyVersion) *target.StateRecord {
	r := inTopic(session, 9).Last
	r.State.Keys = keys
	return r
}

func TestKeys_ChosenBySession(t *testing.T) {
	const legacy, debezium = event.LegacyKeys, event.DebeziumKeys
	imported := plainly(1, event.State{N: 1, Position: at(1).Position})
	reset := imported
	reset.Tables = 7
	for _, c := range []struct {
		name, property string
		known          Stored
		last           *target.StateRecord
		want           event.KeyVersion
	}{
		{"new", "auto", Stored{}, nil, debezium},
		{"crashed before the first commit", "auto", Stored{Session: 1, Tables: 7}, nil, debezium},
		{"imported before finalize, never started", "auto", imported, nil, debezium},
		{"run by 0.2", "auto", raftWithKeys(5, ""), kafkaWithKeys(5, ""), legacy},
		{"run by 0.2, at least once", "auto", raftWithKeys(5, ""), nil, legacy},
		{"run and reset by 0.2, at least once", "auto", reset, nil, legacy},
		{"run by 0.2, raft lost", "auto", Stored{}, kafkaWithKeys(5, ""), legacy},
		{"raft lost", "auto", Stored{}, kafkaWithKeys(5, debezium), debezium},
		{"crashed before the first mirror", "auto", Stored{Session: 1, Tables: 7}, kafkaWithKeys(1, debezium), debezium},
		{"opts in", "debezium", raftWithKeys(5, legacy), kafkaWithKeys(5, legacy), debezium},
		{"opted in, raft lags", "auto", raftWithKeys(5, legacy), kafkaWithKeys(6, debezium), debezium},
		{"opted in without transactions", "auto", raftWithKeys(6, debezium), kafkaWithKeys(5, legacy), debezium},
		{"opts out", "0.2", raftWithKeys(5, debezium), kafkaWithKeys(5, debezium), legacy},
		{"opted out", "auto", raftWithKeys(5, debezium), kafkaWithKeys(6, legacy), legacy},
	} {
		if got, isLegacy := sessionKeys(t, offsets.Level3, c.property, c.known, c.last); got != c.want || isLegacy != (c.want == legacy) {
			t.Errorf("%s: records %q, legacy format %t; want %q", c.name, got, isLegacy, c.want)
		}
	}
}

// Release 0.2 stores the property without knowing it, so it can be set before finalize.
func TestKeys_LegacyUntilFinalized(t *testing.T) {
	for _, property := range []string{"auto", "0.2", "debezium"} {
		if got, isLegacy := sessionKeys(t, offsets.Level2, property, Stored{}, nil); got != "" || !isLegacy {
			t.Errorf("%s: records %q, legacy format %t", property, got, isLegacy)
		}
	}
}

func TestKeys_SurviveResets(t *testing.T) {
	f := func(name string, s Offsets, want event.KeyVersion) {
		t.Helper()
		for _, to := range []Target{ToLast, ToKafka, ToNow, "binlog.000002:4"} {
			state, err := s.Reset(to, at(1).Position)
			if err != nil && (to == ToLast || to == ToKafka) {
				continue // not every connector has these positions
			}
			after := s.After(state).Raft
			after.Tables = 7 // the first start may crash after it has stored them
			if got, _ := sessionKeys(t, offsets.Level3, "auto", after, s.Kafka.Last); err != nil || got != want {
				t.Errorf("%s, --to %s: %q, %v; want %q", name, to, got, err, want)
			}
		}
	}
	f("imported", Offsets{}, event.DebeziumKeys)
	f("imported while Kafka is unavailable", Offsets{Unread: context.DeadlineExceeded, Delivery: config.Disabled}, event.DebeziumKeys)
	f("run by 0.2", Offsets{Raft: raftWithKeys(5, "")}, event.LegacyKeys)
	f("run by 0.2, raft lost", Offsets{Kafka: target.Peeked{Last: kafkaWithKeys(5, "")}}, event.LegacyKeys)
	f("state topic lost", Offsets{Raft: raftWithKeys(5, event.DebeziumKeys)}, event.DebeziumKeys)
	f("raft lags", Offsets{Raft: raftWithKeys(5, event.LegacyKeys), Kafka: target.Peeked{Last: kafkaWithKeys(6, event.DebeziumKeys)}}, event.DebeziumKeys)

	if state, _ := (Offsets{Unread: context.DeadlineExceeded}).Reset(ToNow, event.Position{}); state.Keys != "" {
		t.Errorf("a reset that cannot read Kafka records %q", state.Keys)
	}
}
