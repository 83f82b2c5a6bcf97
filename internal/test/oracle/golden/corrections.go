package golden

import (
	"regexp"
	"strings"
)

// corrections updates the golden files to the output of a newer Debezium, by text replacement.
// An empty topic matches every topic. testdata/golden/README.md explains each correction.
var corrections = []struct{ topic, recorded, now string }{
	{"", `"x\\,y"`, `"x,y"`}, // the label of an ENUM
	{".types.t_enum", `=x\,y`, "=x,y"},
	{".maria_types.t_time", `"1970-01-01T00:00:00Z"`, "null"},
	{".maria_types.t_time", `"1970-01-01T00:00:00.000000Z"`, "null"},
	{".maria_types.t_timenn", `"1970-01-01T00:00:00.000000Z"`, `"1970-01-01T00:00:00Z"`},
}

func (r *Record) applyCorrections() {
	for _, m := range corrections {
		if r.Value != nil && strings.HasSuffix(r.Topic, m.topic) {
			value := strings.ReplaceAll(*r.Value, m.recorded, m.now)
			r.Value = &value
		}
	}
}

// emojiLabelTopic matches the topics of the parity cases that have the column c ENUM('ä','ö','😀').
var emojiLabelTopic = regexp.MustCompile(`^p_\w*(_enums|signal_types|signal_blocking)`)

// withRealLabel replaces Debezium's "?" for that emoji in want, if got contains the emoji. cdcd reads
// the label from a server, but cannot when it replays a binlog.
func withRealLabel(want, got Record) Record {
	const emoji = `\uD83D\uDE00`
	if want.Value != nil && got.Value != nil && strings.Contains(*got.Value, emoji) && emojiLabelTopic.MatchString(want.Topic) {
		want.Value = new(strings.NewReplacer(`"ä,ö,?"`, `"ä,ö,`+emoji+`"`, `"c":"?"`, `"c":"`+emoji+`"`, `"'ö'","'?'"`, `"'ö'","'`+emoji+`'"`).Replace(*want.Value))
	}
	return want
}
