package column

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"

	"cdcd/internal/base/largebuf"
)

// charset is a character set of the server. It is immutable.
type charset struct {
	// transcode appends src to dst as UTF-8. Like the server, it writes '?' for a character
	// without a Unicode mapping. It is nil for UTF-8 character sets, whose text is not
	// validated here because the Kafka record encoder scans it anyway.
	transcode func(dst, src []byte) []byte
	// ascii is true if the character set is ASCII-compatible, so text with only bytes below
	// 0x80 needs no conversion.
	ascii bool
}

// charsetNamed returns the character set with the given MySQL name. It fails for non-Unicode
// character sets that are missing from charsets.bin.
//
// The conversion matches that of a SELECT by a utf8mb4 client, so that snapshot rows and binlog
// rows agree. It may differ from Java's conversion for some characters.
func charsetNamed(name string) (*charset, error) {
	switch name {
	case "utf8mb4", "utf8mb3", "utf8":
		return &charset{ascii: true}, nil
	case "ucs2", "utf16":
		return &charset{transcode: appendUTF16(binary.BigEndian)}, nil
	case "utf16le":
		return &charset{transcode: appendUTF16(binary.LittleEndian)}, nil
	case "utf32":
		return &charset{transcode: appendUTF32}, nil
	}
	if t, ok := tableNamed(name); ok {
		return &charset{transcode: t.transcode, ascii: t.isASCIICompatible()}, nil
	}
	return nil, fmt.Errorf("character set %q is not supported; exclude the table, or report a bug", name)
}

// ToUTF8 converts text from the named character set to UTF-8. If the character set is unknown,
// it returns the unchanged text and an error.
func ToUTF8(charsetName, text string) (string, error) {
	c, err := charsetNamed(charsetName)
	if err != nil || c.transcode == nil {
		return text, err
	}
	return string(c.transcode(nil, []byte(text))), nil
}

// toUTF8 converts b to UTF-8 in the scratch buffer. It returns b itself if no conversion is
// needed.
func (c *charset) toUTF8(r *Cursor, b []byte) []byte {
	if c.transcode == nil || (c.ascii && isASCII(b)) {
		return b
	}
	if len(b) >= largebuf.Threshold {
		r.reserveText(c, b)
	}
	start := len(r.scratch)
	r.scratch = c.transcode(r.scratch, b)
	return r.scratchFrom(start)
}

func isASCII(b []byte) bool {
	for len(b) >= 8 {
		if binary.LittleEndian.Uint64(b)&0x8080808080808080 != 0 {
			return false
		}
		b = b[8:]
	}
	for _, c := range b {
		if c >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
