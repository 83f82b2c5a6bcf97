package glueframe

import (
	"bytes"
	"compress/zlib"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strings"
)

const (
	formatVersion = 3
	uncompressed  = 0
	compressed    = 5
	headerSize    = 2 + len(UUID{})

	maxInflatedSize = 256 << 20
)

// UUID identifies a schema version.
type UUID [16]byte

// ParseUUID is the inverse of [UUID.String].
func ParseUUID(text string) (_ UUID, ok bool) {
	b, err := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	if err != nil || len(b) != len(UUID{}) {
		return UUID{}, false
	}
	return UUID(b), true
}

func (u UUID) String() string {
	return fmt.Sprintf("%x-%x-%x-%x-%x", u[:4], u[4:6], u[6:8], u[8:10], u[10:])
}

// Placeholder returns the UUID for a schema that was numbered without a registry.
func Placeholder(number int64) (u UUID) {
	binary.BigEndian.PutUint64(u[8:], uint64(number))
	return u
}

// Number is the inverse of [Placeholder].
func (u UUID) Number() int64 { return int64(binary.BigEndian.Uint64(u[8:])) }

// Header returns the bytes that precede uncompressed data.
func Header(u UUID) []byte { return append([]byte{formatVersion, uncompressed}, u[:]...) }

// Parser splits records. The zero value is ready for use.
type Parser struct {
	input    bytes.Reader
	inflater io.LimitedReader
	output   bytes.Buffer
}

// Parse returns a record's schema version and its uncompressed data, which is valid until the next call.
func (p *Parser) Parse(record []byte) (u UUID, data []byte, err error) {
	if len(record) < headerSize || record[0] != formatVersion || (record[1] != uncompressed && record[1] != compressed) {
		return u, nil, errors.New("it does not start with a Glue schema version")
	}
	u, data = UUID(record[2:]), record[headerSize:]
	if record[1] == uncompressed {
		return u, data, nil
	}
	if p.inflate(data) != nil || p.inflater.N == 0 {
		return u, nil, errors.New("its zlib data is invalid or exceeds 256 MiB")
	}
	return u, p.output.Bytes(), nil
}

func (p *Parser) inflate(data []byte) (err error) {
	const maxRetained = 1 << 20
	p.output.Reset()
	if p.output.Cap() > maxRetained {
		p.output = bytes.Buffer{}
	}
	p.input.Reset(data)
	if r, ok := p.inflater.R.(zlib.Resetter); ok {
		err = r.Reset(&p.input, nil)
	} else {
		p.inflater.R, err = zlib.NewReader(&p.input)
	}
	if err == nil {
		p.inflater.N = maxInflatedSize + 1
		_, err = p.output.ReadFrom(&p.inflater)
	}
	return err
}
