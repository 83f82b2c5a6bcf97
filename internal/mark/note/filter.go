package note

import (
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
)

// Filter is a Bloom filter of outputs. It wrongly contains 0.1 % of all others after 1,000 additions, and
// 22 % after 10,000. A contract is one member, whatever its table is called.
type Filter [4096]byte

// FullFilter returns a filter that may contain any output.
func FullFilter() Filter { return Filter(bytes.Repeat([]byte{0xff}, len(Filter{}))) }

// Add adds an output.
func (f *Filter) Add(o Output) {
	for _, bit := range f.findBits(o) {
		f[bit/8] |= 1 << (bit % 8)
	}
}

// MayContain is false if the output was certainly not added.
func (f *Filter) MayContain(o Output) bool {
	for _, bit := range f.findBits(o) {
		if f[bit/8]&(1<<(bit%8)) == 0 {
			return false
		}
	}
	return true
}

func (f *Filter) findBits(o Output) (bits [3]int) {
	if o.Contract != "" {
		o = Output{Contract: o.Contract}
	}
	sum := sha256.Sum256([]byte(encodeOutput(o)))
	for i := range bits {
		bits[i] = int(binary.BigEndian.Uint16(sum[2*i:])) % (8 * len(f))
	}
	return bits
}

func asFilter() codec[Filter] {
	decode := func(s string) (f Filter, ok bool) {
		data, err := base64.StdEncoding.DecodeString(s)
		copy(f[:], data)
		return f, err == nil && len(data) == len(f)
	}
	return codec[Filter]{func(f Filter) string { return base64.StdEncoding.EncodeToString(f[:]) }, decode}
}
