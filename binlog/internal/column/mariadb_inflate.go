package column

import (
	"bytes"
	"compress/flate"
	"compress/zlib"
	"errors"
	"io"

	"cdcd/internal/base/largebuf"
)

// MaxInflated limits the decompressed size of an event or value. It equals the maximum packet
// size of MySQL and MariaDB.
const MaxInflated = 1 << 30

var errInflate = errors.New("a compressed value is malformed")

// inflateColumn decompresses a value of a MariaDB COMPRESSED column. The high four bits of the
// first byte are the method: 0 for none, 8 for deflate. For deflate, bit 3 means that there is
// no zlib header, and bits 0 to 2 are the size of the big-endian length that follows. Source:
// MariaDB sql/field_comp.cc.
func inflateColumn(b []byte) ([]byte, error) {
	if len(b) == 0 {
		return b, nil
	}
	head, n := b[0], int(b[0]&7)
	if head>>4 == 0 {
		return b[1:], nil
	}
	if head>>4 != 8 || n > 4 || len(b) < 1+n {
		return nil, errInflate
	}
	size := 0
	for _, c := range b[1 : 1+n] {
		size = size<<8 | int(c)
	}
	return inflateTo(b[1+n:], size, head&8 != 0)
}

// inflateTo decompresses b, which must produce exactly size bytes.
func inflateTo(b []byte, size int, rawDeflate bool) ([]byte, error) {
	if size > MaxInflated || size > len(b)*maxDeflateRatio {
		return nil, errInflate
	}
	z, err := newInflater(b, rawDeflate)
	if err != nil {
		return nil, errInflate
	}
	out := largebuf.Make(size)[:size]
	if _, err := io.ReadFull(z, out); err != nil {
		return nil, errInflate
	}
	if n, err := z.Read(make([]byte, 1)); n != 0 || err != io.EOF {
		return nil, errInflate
	}
	return out, nil
}

// maxDeflateRatio is the highest compression ratio of deflate. It limits the allocation for a
// corrupt length.
const maxDeflateRatio = 1032

func newInflater(b []byte, rawDeflate bool) (io.Reader, error) {
	if rawDeflate {
		return flate.NewReader(bytes.NewReader(b)), nil
	}
	return zlib.NewReader(bytes.NewReader(b))
}
