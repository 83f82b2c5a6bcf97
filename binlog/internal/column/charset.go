package column

import (
	"encoding/binary"
	"fmt"
	"unicode/utf8"
)

// charset is a character set of the server. It is immutable.
type charset struct {
	// transcode appends src to dst in UTF-8, with a question mark for what Unicode
	// has no character for, as the server. It is nil where the bytes are UTF-8 already; those are
	// not checked, since the writer of the text has to look at them anyway.
	transcode func(dst, src []byte) []byte
	// ascii tells that text of bytes below 0x80 is ASCII.
	ascii bool
}

// charsetNamed returns a character set by the server's name for it. Names that
// have no entry are those of servers newer than this table.
//
// Text becomes what a SELECT gives to a client in utf8mb4: where Java has other
// characters, the server wins, since a snapshot and the stream must not differ.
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
		return &charset{transcode: t.transcode, ascii: t.ascii()}, nil
	}
	return nil, fmt.Errorf("character set %q is not supported", name)
}

// ToUTF8 converts text from a character set of the server. It returns text itself if the
// character set is UTF-8, and with the error for an unknown one.
func ToUTF8(charsetName, text string) (string, error) {
	c, err := charsetNamed(charsetName)
	if err != nil || c.transcode == nil {
		return text, err
	}
	return string(c.transcode(nil, []byte(text))), nil
}

// utf8 returns b in UTF-8: b itself where that is the same, else text in the
// scratch space.
func (c *charset) utf8(r *Cursor, b []byte) []byte {
	if c.transcode == nil || c.ascii && isASCII(b) {
		return b
	}
	start := len(r.scratch)
	r.scratch = c.transcode(r.scratch, b)
	return r.kept(start)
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
