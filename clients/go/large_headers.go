package cdcd

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"strconv"
	"strings"
)

const (
	backedHeader    = "__large.message.backed.value"
	referenceHeader = "cdcd.reference"
	chunkPrefix     = "cdcd.chunk."
	resumeHeader    = "cdcd.resume.offset" // added by a Resolver, never by cdcd

	maxIDBytes = 256
)

// digest is the declared size and checksum of a large value.
type digest struct {
	size     int64
	checksum [sha256.Size]byte
}

func (d digest) matches(value []byte) bool {
	return d == digest{int64(len(value)), sha256.Sum256(value)}
}

// part holds the headers of one part of a chunked value.
type part struct {
	digest
	id           string
	index, count int64
}

func (p part) isLast() bool { return p.index == p.count-1 }

func (r Record) isReference() bool { return string(r.Headers[backedHeader]) == "\x01" }

func (r Record) isPart() bool {
	return r.Headers[chunkPrefix+"id"] != nil || r.Headers[chunkPrefix+"index"] != nil
}

func (r Record) parseReference() (digest, error) {
	fields := map[string]string{}
	for pair := range strings.SplitSeq(string(r.Headers[referenceHeader]), ",") {
		name, value, _ := strings.Cut(pair, "=")
		fields[name] = value
	}
	d, ok := parseDigest(fields["size"], fields["sha256"])
	if !ok {
		return d, r.errorf("invalid cdcd.reference header: expected a size and a SHA-256 checksum")
	}
	return d, nil
}

func (r Record) parsePart() (part, error) {
	header := func(name string) string { return string(r.Headers[chunkPrefix+name]) }
	d, ok := parseDigest(header("size"), header("sha256"))
	p := part{d, header("id"), parseNumber(header("index")), parseNumber(header("count"))}
	if !ok || p.id == "" || len(p.id) > maxIDBytes || p.index < 0 || p.index >= p.count {
		return p, r.errorf("invalid cdcd.chunk headers: expected an id, an index below the count, a size and a SHA-256 checksum")
	}
	return p, nil
}

func parseDigest(size, checksum string) (digest, bool) {
	n := parseNumber(size)
	sum, err := hex.DecodeString(checksum)
	if n < 0 || err != nil || len(sum) != sha256.Size {
		return digest{}, false
	}
	return digest{n, [sha256.Size]byte(sum)}, true
}

// parseNumber returns -1 unless s is 1 to 18 digits. Adding two results cannot overflow.
func parseNumber(s string) int64 {
	n, err := strconv.ParseUint(s, 10, 63)
	if err != nil || len(s) > 18 {
		return -1
	}
	return int64(n)
}

// ResumeOffset returns the offset to seek to in order to receive r again. It is less than Offset
// if a [Resolver] joined r from parts, or found r between the parts of another value.
func (r Record) ResumeOffset() int64 {
	if header := r.Headers[resumeHeader]; header != nil {
		if offset := parseNumber(string(header)); offset >= 0 {
			return min(offset, r.Offset)
		}
	}
	return r.Offset
}

// resolved returns a copy of r with the whole value, and without the headers of a reference or part.
func (r Record) resolved(value []byte, resumeOffset int64) Record {
	headers := map[string][]byte{}
	maps.Copy(headers, r.Headers)
	maps.DeleteFunc(headers, func(name string, _ []byte) bool {
		return name == backedHeader || name == referenceHeader || name == resumeHeader || strings.HasPrefix(name, chunkPrefix)
	})
	if resumeOffset < r.Offset {
		headers[resumeHeader] = strconv.AppendInt(nil, resumeOffset, 10)
	}
	r.Value, r.Headers = value, headers
	return r
}
