package golden

import "strings"

// mended is what a newer Debezium writes in place of what was recorded: texts of the
// records of a topic, of every topic where it is empty. testdata/golden/README.md has
// the reasons.
var mended = []struct{ topic, recorded, now string }{
	{"", `"x\\,y"`, `"x,y"`}, // the label of an ENUM
	{".types.t_enum", `=x\,y`, "=x,y"},
	{".maria_types.t_time", `"1970-01-01T00:00:00Z"`, "null"},
	{".maria_types.t_time", `"1970-01-01T00:00:00.000000Z"`, "null"},
	{".maria_types.t_timenn", `"1970-01-01T00:00:00.000000Z"`, `"1970-01-01T00:00:00Z"`},
}

func (r *Record) mend() {
	for _, m := range mended {
		if r.Value != nil && strings.HasSuffix(r.Topic, m.topic) {
			value := strings.ReplaceAll(*r.Value, m.recorded, m.now)
			r.Value = &value
		}
	}
}
