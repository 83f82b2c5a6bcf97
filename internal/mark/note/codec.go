package note

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"cdcd/schema"
)

// codec converts the values of a kind to and from their stored bytes.
type codec[V any] struct {
	encode func(V) string
	decode func(string) (V, bool) // its argument is not empty
}

// parse returns the zero value for an absent or unreadable note.
func (c codec[V]) parse(stored string) (v V, ok bool) {
	if stored == "" {
		return v, false
	}
	if decoded, ok := c.decode(stored); ok {
		return decoded, true
	}
	return v, false
}

// asFlag stores true as a word. Any stored value means true.
func asFlag(word string) codec[bool] {
	encode := func(set bool) string {
		if set {
			return word
		}
		return ""
	}
	return codec[bool]{encode, func(string) (bool, bool) { return true, true }}
}

// asText stores a string that only the note's user interprets.
func asText() codec[string] {
	return codec[string]{func(s string) string { return s }, func(s string) (string, bool) { return s, true }}
}

func asNumber() codec[uint64] {
	decode := func(s string) (uint64, bool) {
		n, err := strconv.ParseUint(s, 10, 64)
		return n, err == nil
	}
	return codec[uint64]{func(n uint64) string { return strconv.FormatUint(n, 10) }, decode}
}

func asTime() codec[time.Time] {
	decode := func(s string) (time.Time, bool) {
		t, err := time.Parse(time.RFC3339Nano, s)
		return t, err == nil
	}
	return codec[time.Time]{func(t time.Time) string { return t.UTC().Format(time.RFC3339Nano) }, decode}
}

// asTimeOr is like asTime, but stores the zero time as a word.
func asTimeOr(word string) codec[time.Time] {
	times := asTime()
	encode := func(t time.Time) string {
		if t.IsZero() {
			return word
		}
		return times.encode(t)
	}
	decode := func(s string) (time.Time, bool) {
		t, ok := times.decode(s)
		return t, ok || s == word
	}
	return codec[time.Time]{encode, decode}
}

// unencodable replaces a value that JSON cannot represent. It is unreadable, so the loss is noticed.
const unencodable = "?"

// asJSON stores a JSON object.
func asJSON[V any]() codec[V] {
	encode := func(v V) string {
		data, err := json.Marshal(v)
		if err != nil {
			return unencodable
		}
		return string(data)
	}
	decode := func(s string) (v V, ok bool) {
		err := json.Unmarshal([]byte(s), &v)
		return v, err == nil && s[0] == '{'
	}
	return codec[V]{encode, decode}
}

// asChecksums stores a list of 32-bit checksums.
func asChecksums() codec[[]uint32] {
	encode := func(sums []uint32) string {
		words := make([]string, len(sums))
		for i, sum := range sums {
			words[i] = fmt.Sprintf("%08x", sum)
		}
		return strings.Join(words, " ")
	}
	decode := func(s string) (sums []uint32, ok bool) {
		for word := range strings.SplitSeq(s, " ") {
			sum, err := strconv.ParseUint(word, 16, 32)
			if err != nil {
				return nil, false
			}
			sums = append(sums, uint32(sum))
		}
		return sums, true
	}
	return codec[[]uint32]{encode, decode}
}

// keyCodec converts the keys of a kind to and from the end of their stored names.
type keyCodec[K comparable] struct {
	subject string // describes the keys in the manual
	encode  func(K) string
	decode  func(string) (K, bool) // nil if the names are ambiguous
}

func byTable() keyCodec[schema.ID] {
	return keyCodec[schema.ID]{subject: "TABLE", encode: schema.ID.String}
}

func byTopic() keyCodec[string] {
	return keyCodec[string]{"TOPIC", asText().encode, asText().decode}
}

// byOutputName is like byOutput, but its names are ambiguous.
func byOutputName() keyCodec[Output] {
	return keyCodec[Output]{subject: "OUTPUT", encode: Output.String}
}

func byOutput() keyCodec[Output] { return keyCodec[Output]{"OUTPUT", encodeOutput, decodeOutput} }

// allOutputs sorts after the keys of single outputs, so an update that is split deletes such a note last.
const allOutputs = "all"

func encodeOutput(o Output) string {
	if o.IsAll() {
		return allOutputs
	}
	return strconv.Quote(o.Table.Database) + strconv.Quote(o.Table.Name) + strconv.Quote(o.Contract)
}

func decodeOutput(key string) (o Output, ok bool) {
	if key == allOutputs {
		return o, true
	}
	for _, part := range []*string{&o.Table.Database, &o.Table.Name, &o.Contract} {
		quoted, err := strconv.QuotedPrefix(key)
		if err != nil {
			return Output{}, false
		}
		*part, _ = strconv.Unquote(quoted) // QuotedPrefix has validated it
		key = key[len(quoted):]
	}
	return o, key == ""
}
