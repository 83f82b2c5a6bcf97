package config

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
)

// murmurRouting is a transform that chose other partitions in release 0.2.
var murmurRouting = []string{
	"transforms", "k", "transforms.k.type", "io.debezium.transforms.partitions.PartitionRouting",
	"transforms.k.partition.payload.fields", "change.name", "transforms.k.partition.topic.num", "5", "transforms.k.partition.hash.function", "murmur",
}

func TestLegacyKeys_Warnings(t *testing.T) {
	f := func(value string, props []string, parse, session, check bool) {
		t.Helper()
		all := shop(append([]string{keyCompatibilityProperty, value}, props...)...)
		c, ofParse, err := Parse("shop", all)
		if err != nil {
			t.Fatal(err)
		}
		legacy, ofSession, err := c.LegacyFormat()
		if err != nil || !legacy.LegacyKeys || c.Format.LegacyKeys != (c.Keys == event.LegacyKeys) {
			t.Errorf("%s: LegacyKeys is %t, and %t in the variant: %v", value, c.Format.LegacyKeys, legacy.LegacyKeys, err)
		}
		ofCheck, _ := Worker{}.Inspect("shop", all)
		for _, got := range []struct {
			from, text string
			want       bool
		}{{"Parse", fmt.Sprint(ofParse), parse}, {"LegacyFormat", fmt.Sprint(ofSession), session}, {"Inspect", fmt.Sprint(ofCheck), check}} {
			complete := strings.Contains(got.text, "transforms.k.") && strings.Contains(got.text, "set cdcd.key.compatibility=debezium")
			if (got.want && !complete) || (!got.want && got.text != "[]") {
				t.Errorf("%s, %q: %s warns %s", value, props, got.from, got.text)
			}
		}
	}
	f("auto", murmurRouting, false, true, true)
	f("0.2", murmurRouting, true, false, true)
	f("debezium", murmurRouting, false, true, false) // the variant runs until the cluster is finalized
	f("auto", nil, false, false, false)
	f("0.2", nil, false, false, false)
}

// A program may change the format between Parse and connector.New.
func TestLegacyFormat_KeepsOtherFields(t *testing.T) {
	c := parsed(t, murmurRouting...)
	c.Format.TaskID = "7"
	if f, _, err := c.LegacyFormat(); err != nil || f.TaskID != "7" {
		t.Errorf("task id %q: %v", f.TaskID, err)
	}
}
