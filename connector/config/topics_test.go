package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestTopicGroups_Messages(t *testing.T) {
	t.Setenv("CDCD_TEST_PATTERN", "a,(hunter2")
	for _, tc := range []struct {
		option, value, want string
		valid               bool
	}{
		{"groups", "a, a", "listed twice", false},
		{"groups", strings.Repeat("a,", 1001), "limit of 1000 groups", false},
		{"groups", "default,a", "always exists", true},
		{"groups", "a,b", `set "topic.creation.b.include"`, true},
		{"a.partitions", "0", "want a positive number", false},
		{"a.partitions", "-2", "want a positive number", false},
		{"a.replication.factor", "65537", "up to 32767", false},
		{"a.include", "(x,y)", "regular expression", false},
		{"a.exclude", "x{1,3}", "write x{1,3} as", false},
		{"a.include", `x{1\,3}`, "write x{1,3} as", false},
		{"a.exclude", "${env:CDCD_TEST_PATTERN}", "", false},
		{"unlisted.partitions", "0", "has no effect", true},
	} {
		name := "topic.creation." + tc.option
		_, warnings, err := Parse("shop", shop("topic.creation.groups", "a", "topic.creation.a.include", ".*", name, tc.value))
		got := fmt.Sprint(warnings, err)
		if (err == nil) != tc.valid || !strings.Contains(got, name+": ") || !strings.Contains(got, tc.want) || strings.Contains(got, "hunter2") {
			t.Errorf("%s=%.20s: got %s, want %q", name, tc.value, got, tc.want)
		}
	}
}

func TestTopicGroups_NestedNames(t *testing.T) {
	const p = "topic.creation."
	c, _, err := Parse("shop", shop(p+"groups", "a.b,a,default.c", p+"a.include", "x(?:x?){2},x{2}x*", p+"a.retention.ms", "1",
		p+"a.b.include", "y", p+"a.b.cleanup.policy", "compact", p+"default.c.include", "z", p+"default.c.partitions", "3"))
	if err != nil {
		t.Fatal(err)
	}
	got := fmt.Sprint(c.Topics.Configs)
	for _, g := range c.Topics.Groups {
		got += fmt.Sprint("; ", g.Partitions, g.Configs)
	}
	if want := "map[]; 0 map[cleanup.policy:compact]; 0 map[retention.ms:1]; 3 map[]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestCompaction_ExemptsOtherTopics(t *testing.T) {
	c, _, err := Parse("shop", shop("cdcd.topic.compaction", "true", "topic.prefix", "p", "provide.transaction.metadata", "true", "cdcd.dead.letter.topic", "letters"))
	if err != nil {
		t.Fatal(err)
	}
	for topic, want := range map[string]bool{"p.shop.orders": true, "p": false, "p.transaction": false, "letters": false} {
		if got := c.Topics.Compacts(topic); got != want {
			t.Errorf("Compacts(%q) = %t, want %t", topic, got, want)
		}
	}
}

func TestCompactionAndExactValues_Conflicts(t *testing.T) {
	for pairs, want := range map[string]string{
		"skipped.operations none": "rejects truncate events",
		"cdcd.large.values chunk": "last part",
		"transforms t transforms.t.type io.debezium.transforms.outbox.EventRouter":                                    "last outbox event",
		"transforms t transforms.t.type io.debezium.transforms.TimezoneConverter transforms.t.converted.timezone UTC": "would ignore",
		"time.precision.mode connect":        "conflicts with cdcd.exact.values",
		"decimal.handling.mode double":       "conflicts with cdcd.exact.values",
		"bigint.unsigned.handling.mode long": "conflicts with cdcd.exact.values",
		"enable.time.adjuster true":          "conflicts with cdcd.exact.values",
	} {
		_, _, err := Parse("shop", shop(strings.Fields("cdcd.topic.compaction true cdcd.exact.values true "+pairs)...))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", pairs, err, want)
		}
	}
}
