package transform

import (
	"slices"
	"time"

	"cdcd/sink/shape"
)

// differsFrom02 is always true, because a difference can depend on the defaults and values of
// the columns.
func (*timezone) differsFrom02() bool { return true }

// selectFields02 converts a table that exclude.list excludes as a whole, and the fields of source
// that it names. It accepts a scope only in lower case.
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

// convertZoned02 looks up the offset by the time in UTC, and omits the seconds of an offset.
func (t *timezone) convertZoned02(v shape.Value) shape.Value {
	at, err := time.Parse(time.RFC3339Nano, string(v.Bytes))
	if err != nil {
		return v
	}
	return shape.Text(at.In(time.FixedZone("", int(t.localOffset(at.Unix())))).Format(time.RFC3339Nano))
}
