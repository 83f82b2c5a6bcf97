package column

import (
	"encoding/binary"
	"slices"
	"unicode/utf8"
)

// appendQuoted appends b[start:end] as a JSON string. Keys and most values are short and need
// no escaping, so it copies and checks eight bytes at a time.
func (j *jsonPrinter) appendQuoted(dst, b []byte, start, end int) []byte {
	const word = 8
	n := len(dst)
	if end < word || cap(dst)-n < end-start+2*word {
		return j.appendQuotedSlow(dst, b[start:end])
	}
	le, out := binary.LittleEndian, dst[:cap(dst)]
	var all, special uint64
	le.PutUint16(out[n:n+2], j.mark.bytes)
	n += j.mark.size
	at := start
	for ; end-at > word; n, at = n+word, at+word {
		w := le.Uint64(b[at : at+word])
		le.PutUint64(out[n:n+word], w)
		all, special = all|w, special|needsEscape(w)
	}
	// Read the rest of the string, b[at:end], with one load: take b[end-8:end] and shift out
	// the bytes before b[at].
	before := uint(word-(end-at)) * 8
	w := le.Uint64(b[end-word:end]) >> before
	if special|needsEscape(w)<<before != 0 {
		return j.appendQuotedSlow(dst, b[start:end])
	}
	le.PutUint64(out[n:n+word], w)
	n += end - at
	le.PutUint16(out[n:n+2], j.mark.bytes)
	if (all|w)&highBits != 0 {
		j.checkRunes(b[start:end])
	}
	return out[:n+j.mark.size]
}

const ones, highBits = 0x0101010101010101, 0x8080808080808080

// needsEscape checks the eight bytes of w at once, and returns nonzero if one is a control
// character, a quote or a backslash. In the result, the top bit of the first such byte is set;
// later bytes may be false positives.
func needsEscape(w uint64) uint64 {
	return ((w - ' '*ones) | ((w ^ '"'*ones) - ones) | ((w ^ '\\'*ones) - ones)) &^ w & highBits
}

// checkRunes sets needsEncoder if s contains invalid UTF-8 or a four-byte character, which the
// [event.Escaped] form does not allow.
func (j *jsonPrinter) checkRunes(s []byte) {
	const startsFour = 0xf0
	if j.mark == escapedMark && (!utf8.Valid(s) || slices.Max(s) >= startsFour) {
		j.needsEncoder = true
	}
}

// quoteMark is the delimiter printed around JSON strings: a quote, or a backslash and a quote.
// Its bytes are stored little-endian.
type quoteMark struct {
	bytes uint16
	size  int
}

var (
	plainMark   = quoteMark{'"', 1}
	escapedMark = quoteMark{'\\' | '"'<<8, 2} // for documents that are embedded in a JSON string
)

func (m quoteMark) append(dst []byte) []byte {
	return binary.LittleEndian.AppendUint16(dst, m.bytes)[:len(dst)+m.size]
}

// appendQuotedSlow is the general case of appendQuoted. It escapes only the characters that
// JSON requires.
func (j *jsonPrinter) appendQuotedSlow(dst, s []byte) []byte {
	dst = j.mark.append(dst)
	start, all := 0, byte(0)
	for i, c := range s {
		all |= c
		if c < ' ' || c == '"' || c == '\\' {
			dst, start = j.appendEscape(append(dst, s[start:i]...), c), i+1
		}
	}
	if all >= utf8.RuneSelf {
		j.checkRunes(s)
	}
	return j.mark.append(append(dst, s[start:]...))
}

// appendEscape appends the JSON escape sequence for c. With escapedMark, the sequence is escaped
// again, for a document that is embedded in a JSON string.
func (j *jsonPrinter) appendEscape(dst []byte, c byte) []byte {
	twice := j.mark == escapedMark
	dst = append(dst, '\\')
	if twice {
		dst = append(dst, '\\')
	}
	switch c {
	case '"', '\\':
		if twice {
			dst = append(dst, '\\')
		}
		return append(dst, c)
	case '\b', '\t', '\n', '\f', '\r':
		return append(dst, "btn fr"[c-'\b'])
	default:
		hex := "0123456789ABCDEF"
		if j.exact {
			hex = "0123456789abcdef"
		}
		return append(dst, 'u', '0', '0', hex[c>>4], hex[c&15])
	}
}
