package golden

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// Mask selects the fields that a comparison ignores.
type Mask struct {
	// Live masks the source fields that differ between runs against a live server: times,
	// binlog file, GTID, thread and, on MariaDB, the position. Leave it false when replaying a
	// recorded binlog.
	Live    bool
	MariaDB bool
	// Positions masks source.pos if Live is also set. Use it if binlog positions depend on the
	// MySQL user name or on timing. Also use it for a blocking snapshot, because Debezium then
	// reports a position inside the signal's transaction.
	Positions bool
	// Unordered ignores the order of records within a partition, for snapshots that use several
	// connections. The values of source.snapshot, such as "first" and "last", are then only
	// counted, because any record may carry them.
	Unordered bool
	// Signalled masks the binlog position and time in the rows of a snapshot that a signal
	// started, because Debezium and cdcd read those rows at different moments.
	Signalled bool
	// ByKey ignores partitions and compares the order only within each key, as Pulsar requires.
	ByKey bool
}

var (
	envelopeTimes = regexp.MustCompile(`("op":"[a-z]","ts_ms":)\d+(,"ts_us":)\d+(,"ts_ns":)\d+`)
	// The patterns allow a source_ prefix, because the Flatten transform prefixes each field
	// with the name of its struct.
	sourceTimes       = regexp.MustCompile(`("(?:source_)?name":"[^"]*","(?:source_)?ts_ms":)\d+(,"(?:source_)?snapshot":.{1,120}?,"(?:source_)?ts_us":)\d+(,"(?:source_)?ts_ns":)\d+`)
	sourceGTIDAndFile = regexp.MustCompile(`("(?:source_)?gtid":)(?:"[^"]*"|null)(,"(?:source_)?file":)"[^"]*"`)
	sourcePos         = regexp.MustCompile(`("(?:\w*source_)?pos":)\d+`)
	sourceThread      = regexp.MustCompile(`("(?:source_)?thread":)(?:\d+|null)`)
	// Fields that ExtractNewRecordState adds in the recorded cases.
	addedFields    = regexp.MustCompile(`("__(?:source_ts_ms|source_gtid|transaction_id|f)":)(?:\d+|"[^"]*")`)
	schemaChange   = regexp.MustCompile(`("row":)\d+(,"thread":[^}]*\},"ts_ms":)\d+(,"databaseName":)`)
	currentTime    = regexp.MustCompile(`("(?:dtcn?|tsc)":)(?:\d+|"[^"]*")`) // columns with DEFAULT CURRENT_TIMESTAMP
	heartbeat      = regexp.MustCompile(`\{"ts_ms":\d+\}`)
	transaction    = regexp.MustCompile(`("transaction":\{"id":)"[^"]*"`)
	boundary       = regexp.MustCompile(`("status":"[A-Z]+","id":)"[^"]*"(.*"ts_ms":)\d+`)
	transactionID  = regexp.MustCompile(`(\{"id":)"[^"]*"(\}\}?)$`)
	mariaBegin     = regexp.MustCompile(`("status":"BEGIN".*"ts_ms":)\d+`)
	notification   = regexp.MustCompile(`"aggregate_type":"[^"]*","additional_data":\{`)
	notifiedAt     = regexp.MustCompile(`("timestamp":)\d+(\}\}?)$`)
	randomID       = regexp.MustCompile(`(\{"id":)"[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}"`)
	snapshotMarker = regexp.MustCompile(`("snapshot":)"(?:first|first_in_data_collection|true|last_in_data_collection|last)"`)
	// Patterns for the output of StringConverter.
	textTimes       = regexp.MustCompile(`(,op=[a-z],ts_ms=)\d+(,ts_us=)\d+(,ts_ns=)\d+`)
	textChange      = regexp.MustCompile(`(,row=)\d+([^}]*\},ts_ms=)\d+(,databaseName=)`)
	textStart       = regexp.MustCompile(`(,ts_ms=)\d+(,snapshot=.*?,ts_us=)\d+(,ts_ns=)\d+(.*?,server_id=0,)`)
	textGTIDAndFile = regexp.MustCompile(`(?:,gtid=[^,]*)?(,file=)[^,]*`)
	textBeat        = regexp.MustCompile(`^(Struct\{ts_ms=)\d+`)
	textBegin       = regexp.MustCompile(`^(Struct\{status=BEGIN,.*,ts_ms=)\d+`)
	javaAddress     = regexp.MustCompile(`\[B@[0-9a-f]+`)

	mariaVersion = regexp.MustCompile(`("source":\{"version":)"[^"]*"`)
)

func (m Mask) maskValue(v *string) string {
	if v == nil {
		return "(null)"
	}
	if notification.MatchString(*v) {
		return maskNotification(*v)
	}
	s := envelopeTimes.ReplaceAllString(*v, "${1}0${2}0${3}0")
	// Mask source.row in schema change events, because Debezium leaves the value of the
	// preceding row change there.
	s = schemaChange.ReplaceAllString(s, "${1}0${2}0${3}")
	if m.Live || strings.Contains(s, `server_id":0,`) { // the record is not from a binlog event
		s = sourceTimes.ReplaceAllString(s, "${1}0${2}0${3}0")
	}
	s = heartbeat.ReplaceAllString(s, `{"ts_ms":0}`)
	if strings.HasPrefix(s, "Struct{") {
		s = textTimes.ReplaceAllString(s, "${1}0${2}0${3}0")
		s = textChange.ReplaceAllString(s, "${1}0${2}0${3}")
		s = textStart.ReplaceAllString(s, "${1}0${2}0${3}0${4}")
		s = javaAddress.ReplaceAllString(textBeat.ReplaceAllString(s, "${1}0"), "[B@0")
	}
	if m.Unordered {
		s = snapshotMarker.ReplaceAllString(s, `${1}"true"`)
	}
	if m.MariaDB {
		s = mariaVersion.ReplaceAllString(s, `${1}"-"`)
		// On MariaDB, Debezium gives a BEGIN record the time of the previous event, so mask it.
		s = mariaBegin.ReplaceAllString(s, "${1}0")
		s = textBegin.ReplaceAllString(s, "${1}0")
	}
	if m.Signalled && (snapshotMarker.MatchString(s) || strings.Contains(s, `"snapshot":"incremental"`)) {
		s = sourceTimes.ReplaceAllString(s, "${1}0${2}0${3}0")
		s = sourceGTIDAndFile.ReplaceAllString(s, `${1}"-"${2}"-"`)
		s = sourceThread.ReplaceAllString(s, "${1}0")
		s = sourcePos.ReplaceAllString(s, "${1}0")
	}
	if !m.Live {
		return s
	}
	if strings.HasPrefix(s, "Struct{") {
		return textGTIDAndFile.ReplaceAllString(s, "${1}-")
	}
	s = addedFields.ReplaceAllString(s, "${1}0")
	s = transaction.ReplaceAllString(s, `${1}"-"`)
	s = boundary.ReplaceAllString(s, `${1}"-"${2}0`)
	s = sourceGTIDAndFile.ReplaceAllString(s, `${1}"-"${2}"-"`)
	s = sourceThread.ReplaceAllString(s, "${1}0")
	s = currentTime.ReplaceAllString(s, "${1}0")
	if m.MariaDB || m.Positions {
		s = sourcePos.ReplaceAllString(s, "${1}0")
	}
	return s
}

// maskNotification masks the random ID and the timestamp of a notification, and sorts its
// additional_data. If the hashes of two keys collide, Debezium's key order changes with each
// JVM start.
func maskNotification(s string) string {
	s = notifiedAt.ReplaceAllString(randomID.ReplaceAllString(s, `${1}"-"`), "${1}0$2")
	const name = `"additional_data":`
	before, rest, _ := strings.Cut(s, name)
	data, d := map[string]string{}, json.NewDecoder(strings.NewReader(rest))
	if d.Decode(&data) != nil {
		return s
	}
	ordered, err := json.Marshal(data)
	if err != nil {
		return s
	}
	return before + name + string(ordered) + rest[d.InputOffset():]
}

// hasRandomID reports whether a record is a notification whose key is a random ID, so that its
// partition differs between runs. Notifications that use the ID of a signal have a fixed key.
func hasRandomID(r Record) bool {
	return r.Key != nil && r.Value != nil && notification.MatchString(*r.Value) && randomID.MatchString(*r.Key)
}

// maskKey masks transaction IDs and random notification IDs in a record's key.
func (m Mask) maskKey(r Record) string {
	if hasRandomID(r) {
		return randomID.ReplaceAllString(*r.Key, `${1}"-"`)
	}
	if m.Live && strings.HasSuffix(r.Topic, ".transaction") {
		return transactionID.ReplaceAllString(stringOrNull(r.Key), `${1}"-"${2}`)
	}
	return stringOrNull(r.Key)
}

func (m Mask) maskHeaders(hs []Header) string {
	var b strings.Builder
	for _, h := range hs {
		v := "(null)"
		if h.Value != nil {
			v = *h.Value
		}
		if h.Name == "__debezium.context.runId" {
			v = "-"
		}
		fmt.Fprintf(&b, "%s=%s\n", h.Name, v)
	}
	return b.String()
}

func stringOrNull(s *string) string {
	if s == nil {
		return "(null)"
	}
	return *s
}

// Diff compares got with want for each topic and partition, and returns the first difference
// with its context, or "" if there is none. It ignores the partition of records without a key
// and of notifications with a random ID.
func (m Mask) Diff(want, got []Record) string {
	w, g := m.sortRecords(want), m.sortRecords(got)
	for i := range max(len(w), len(g)) {
		switch {
		case i >= len(w):
			return fmt.Sprintf("%d records too many, the first one: %s", len(g)-i, m.describeRecord(g[i]))
		case i >= len(g):
			return fmt.Sprintf("%d records missing, the first one: %s", len(w)-i, m.describeRecord(w[i]))
		case w[i].Topic != g[i].Topic:
			return fmt.Sprintf("record %d: topic differs\nwant %s\n got %s", i, m.describeRecord(w[i]), m.describeRecord(g[i]))
		}
		if d := m.diffOne(w[i], g[i]); d != "" {
			return fmt.Sprintf("record %d of %s: %s", i, w[i].Topic, d)
		}
	}
	if a, b := countSnapshotMarkers(want), countSnapshotMarkers(got); m.Unordered && !maps.Equal(a, b) {
		return fmt.Sprintf("snapshot markers differ: want %v, got %v", a, b)
	}
	return ""
}

// countSnapshotMarkers counts records by topic and by source.snapshot value. Within a topic,
// "first" and "last" share one count, because timing decides which table starts or ends the
// snapshot. Each also has its own total across all topics.
func countSnapshotMarkers(rs []Record) map[string]int {
	n := map[string]int{}
	for _, r := range rs {
		if r.Value == nil {
			continue
		}
		switch marker := snapshotMarker.FindString(*r.Value); marker {
		case "", `"snapshot":"true"`:
			n[r.Topic+" "+marker]++
		case `"snapshot":"first"`, `"snapshot":"last"`:
			n[marker]++
			fallthrough
		default:
			n[r.Topic+" first or last"]++
		}
	}
	return n
}

// sortRecords sorts records by topic and partition. It keeps the order within a partition
// unless m.Unordered is set.
func (m Mask) sortRecords(rs []Record) []Record {
	out := slices.Clone(rs)
	for i := range out {
		if m.ByKey || hasNoKey(out[i]) || hasRandomID(out[i]) {
			out[i].Partition = 0
		}
	}
	slices.SortStableFunc(out, func(a, b Record) int {
		order := cmp.Or(cmp.Compare(a.Topic, b.Topic), cmp.Compare(a.Partition, b.Partition))
		if order == 0 && m.Unordered {
			return cmp.Or(cmp.Compare(m.maskKey(a), m.maskKey(b)), cmp.Compare(m.maskValue(a.Value), m.maskValue(b.Value)))
		}
		if order == 0 && m.ByKey {
			return cmp.Compare(m.maskKey(a), m.maskKey(b))
		}
		return order
	})
	return out
}

func hasNoKey(r Record) bool { return r.Key == nil }

func (m Mask) describeRecord(r Record) string {
	return fmt.Sprintf("%s-%d key %s value %s", r.Topic, r.Partition, stringOrNull(r.Key), abbreviatePayload(m.maskValue(r.Value)))
}

// abbreviatePayload returns the start of a value, without its schema.
func abbreviatePayload(value string) string {
	if _, after, ok := strings.Cut(value, `},"payload":`); ok {
		value = after
	}
	return value[:min(len(value), 600)]
}

func (m Mask) diffOne(want, got Record) string {
	want = withRealLabel(want, got)
	for _, part := range []struct{ name, want, got string }{
		{"key", m.maskKey(want), m.maskKey(got)},
		{"value", m.maskValue(want.Value), m.maskValue(got.Value)},
		{"headers", m.maskHeaders(want.Headers), m.maskHeaders(got.Headers)},
		{"partition", fmt.Sprint(want.Partition), fmt.Sprint(got.Partition)},
	} {
		if part.want != part.got {
			return fmt.Sprintf("%s differs (key %s)\n%s", part.name, stringOrNull(want.Key), diffContext(part.want, part.got))
		}
	}
	return ""
}

// diffContext shows both strings around the first byte that differs.
func diffContext(want, got string) string {
	i := 0
	for i < min(len(want), len(got)) && want[i] == got[i] {
		i++
	}
	around := func(s string) string { return s[max(0, min(i-120, len(s))):min(len(s), i+160)] }
	return fmt.Sprintf("want … %s …\n got … %s …", around(want), around(got))
}
