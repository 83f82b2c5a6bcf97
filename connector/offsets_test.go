package connector

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// standing is that of a connector whose topic and raft are as given.
func standing(c target.Claim, raft Stored) Offsets {
	return Offsets{Connector: "shop", Delivery: config.Required, Raft: raft, Kafka: target.Peeked{Last: c.Last, Foreign: c.Foreign}}
}

// Whatever stopped a connector, every reset that is possible lets it go on where
// it says, with commits that rise.
func TestOffsets_ResetCounts(t *testing.T) {
	given := event.Position{File: "binlog.000002", Offset: 4}
	f := func(name string, s Offsets, last, kafka bool) {
		t.Helper()
		n := max(s.Raft.State.N, s.kafkaState().N, 1)
		check := func(to Target, want event.State) {
			t.Helper()
			stored, err := s.Reset(to, given)
			if err != nil {
				t.Errorf("%s, --to %s: %v", name, to, err)
				return
			}
			stored.Keys = "" // TestKeys_SurviveResets checks it
			if got, err := s.After(stored).Next(); err != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%s, --to %s: goes on at %v, %v; want %v", name, to, got, err, want)
			}
		}
		check(ToNow, event.State{N: n})
		check("binlog.000002:4", event.State{N: n, Position: given})
		if last {
			want := s.Raft.State
			want.N = n
			check(ToLast, want)
		}
		if kafka {
			check(ToKafka, s.kafkaState())
		}
	}
	f("nothing is wrong", standing(inTopic(5, 9), mirrored(8)), true, true)
	f("the topic is lost", standing(emptyTopic, mirrored(8)), true, false)
	f("the topic is behind", standing(inTopic(4, 3), mirrored(8)), true, true)
	f("another deployment wrote", standing(inTopic(9, 20), mirrored(8)), true, true)
	f("another cluster's topic", standing(foreign(9, 20), mirrored(8)), true, true)
	f("another cluster's topic, raft is new", standing(foreign(9, 20), Stored{}), false, true)
	f("forgotten, and the topic is lost", standing(emptyTopic, plainly(6, event.State{})), false, false)
	f("without transactions", Offsets{Connector: "shop", Delivery: config.Disabled, Raft: plainly(5, at(8))}, true, false)
}

// One more table version counts, and where the connector goes on stays.
func TestOffsets_Define(t *testing.T) {
	f := func(name string, s Offsets, want event.State, refused string) {
		t.Helper()
		got, err := s.Define()
		switch {
		case refused != "":
			if err == nil || !strings.Contains(err.Error(), refused) {
				t.Errorf("%s: %v", name, err)
			}
			return
		case err != nil:
			t.Errorf("%s: %v", name, err)
			return
		}
		want.Schema++
		next, err := s.After(got).Next()
		if err != nil || !reflect.DeepEqual(next, want) {
			t.Errorf("%s: goes on at %v, %v; want %v", name, next, err, want)
		}
	}
	raft := mirrored(8)
	raft.Tables = 12
	f("Kafka is ahead", standing(inTopic(5, 9), raft), at(9), "")
	split := inTopic(5, 9)
	split.Last.State.Split = &event.Split{Group: "g", Part: 2}
	f("within a transaction", standing(split, raft), split.Last.State, "")
	plain := plainly(6, at(8))
	plain.Tables = 7
	f("said before", standing(inTopic(5, 9), plain), event.State{N: 9, Position: at(8).Position, Schema: 7}, "")
	f("not begun", standing(emptyTopic, Stored{}), event.State{}, "loads them from the server when it starts")
	f("at a position that was given", standing(inTopic(5, 9), plainly(6, event.State{N: 9, Position: at(8).Position})), event.State{}, "has no stored table definitions")
	f("raft lost tables", standing(inTopic(5, 9), mirrored(8)), event.State{}, "once to restore them")
	unread := standing(inTopic(5, 9), raft)
	unread.Unread = source.ErrTimeout
	f("Kafka is away", unread, event.State{}, "cannot read the position of connector")
	f("stopped", standing(emptyTopic, raft), event.State{}, "the state topic holds no position")
}

// A reset that could not count is refused, and says what to choose.
func TestOffsets_ResetRefused(t *testing.T) {
	f := func(name string, s Offsets, to Target, parts ...string) {
		t.Helper()
		_, err := s.Reset(to, event.Position{})
		if !errors.Is(err, ErrNoReset) {
			t.Errorf("%s: %v", name, err)
			return
		}
		for _, p := range parts {
			if !strings.Contains(err.Error(), p) {
				t.Errorf("%s: %q is not in %v", name, p, err)
			}
		}
	}
	f("raft is new", standing(inTopic(5, 9), Stored{}), ToLast, "raft has no position", `reset to "kafka", "now"`)
	f("no record", standing(emptyTopic, mirrored(8)), ToKafka, "__cdcd-state-shop contains no position", `reset to "last", "now"`)
	off := standing(inTopic(5, 9), mirrored(8))
	off.Delivery = config.Disabled
	f("without transactions", off, ToKafka, "exactly.once.support=disabled", `reset to "last", "now"`)
	down := standing(emptyTopic, mirrored(8))
	down.Unread = errors.New("connection refused")
	f("Kafka is down", down, ToKafka, "cannot read the stored position from Kafka", "connection refused")
}

func TestSeal_ReportsCancelledBackfill(t *testing.T) {
	state := at(9)
	state.Signals = state.Signals.WithBackfill(event.Backfill{Table: schema.ID{Database: "d", Name: "added"}}, event.Backfill{Contract: "kept"})
	s := Offsets{Delivery: config.Disabled, Raft: Stored{State: state}}
	for to, cancels := range map[Target]bool{ToNow: true, ToLast: false, "binlog.000002:4": false} {
		next, err := s.Reset(to, at(1).Position)
		summary := s.Seal(ResetPlan{State: next}, property.Key{}, offsets.Newest).Summary
		if err != nil || (len(next.Signals.Backfill) == 1) != cancels || strings.HasSuffix(summary, "of d.added.") != cancels {
			t.Errorf("--to %s: kept %v with the summary %q, %v", to, next.Signals.Backfill, summary, err)
		}
	}
}

// Before level 3, only the state topic has the snapshots with a condition.
func TestSeal_ReportsConditionsOfLostState(t *testing.T) {
	f := func(to Target, inKafka uint64, level offsets.Level, keys event.KeyVersion, want bool) {
		t.Helper()
		s := standing(inTopic(5, inKafka), mirrored(8))
		s.Raft.State.Keys = keys
		next, err := s.Reset(to, event.Position{})
		summary := s.Seal(ResetPlan{State: next}, property.Key{}, level).Summary
		if err != nil || strings.Contains(summary, "with a condition are cancelled") != want {
			t.Errorf("got the summary %q, %v", summary, err)
		}
	}
	f(ToKafka, 7, offsets.Level2, "", true)
	f(ToKafka, 8, offsets.Level2, "", false)
	f(ToLast, 7, offsets.Level3, "", true) // finalized since the last commit
	f(ToLast, 7, offsets.Level3, event.DebeziumKeys, false)
}

func TestSeal_DiscardsUncommittedHistory(t *testing.T) {
	state := at(9)
	state.Schema = 4
	f := func(s Offsets, to Target, want schema.Version) {
		t.Helper()
		s.Raft = Stored{State: state, Tables: 7}
		next, err := s.Reset(to, at(1).Position)
		if got := s.Seal(ResetPlan{State: next}, property.Key{}, offsets.Newest).Committed; err != nil || got != want {
			t.Errorf("got version %d, %v; want %d", got, err, want)
		}
	}
	f(Offsets{Delivery: config.Disabled}, ToNow, 4)
	f(Offsets{Delivery: config.Disabled}, "binlog.000002:4", 4)
	f(Offsets{Delivery: config.Disabled}, ToLast, 0) // the state keeps its version
	f(Offsets{Unread: errors.New("connection refused")}, ToNow, 0)
}
