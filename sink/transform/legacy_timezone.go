package transform

import (
	"slices"
	"time"

	"cdcd/sink/shape"
)

// differsFrom02 always returns true, to be safe. The differences from cdcd 0.2 depend on column
// defaults and row values, which are not known yet.
func (*timezone) differsFrom02() bool { return true }

// selectFields02 selects the fields to convert as cdcd 0.2 did. That release converted whole
// tables and source.* fields even if exclude.list named them, and accepted the prefixes
// "source:" and "topic:" only in lower case.
func (t *timezone) selectFields02(r *Record) fieldSelector {
	listed, matched := listedFields(parseZoneRules(t.items, func(word string) bool { return word == envelopeSource || word == "topic" }), r)
	return func(parent, field string) bool {
		named := slices.Contains(listed, parent+"."+field)
		if parent == envelopeSource {
			return named
		}
		if len(listed) == 0 {
			return matched || !t.include
		}
		return (named || slices.Contains(listed, field)) == t.include
	}
}

// convertZoned02 converts a ZonedTimestamp as cdcd 0.2 did, which looked up the time zone
// offset by UTC time and omitted the offset's seconds.
func (t *timezone) convertZoned02(v shape.Value) shape.Value {
	at, err := time.Parse(time.RFC3339Nano, string(v.Bytes))
	if err != nil {
		return v
	}
	return shape.Text(at.In(time.FixedZone("", int(t.localOffset(at.Unix())))).Format(time.RFC3339Nano))
}
