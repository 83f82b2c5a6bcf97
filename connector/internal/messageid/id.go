package messageid

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/base64"
	"encoding/binary"
	"strconv"

	"cdcd/sink/format"
)

// Scope is a 64-bit FNV-1a hash. It must not change between releases, or an upgrade after a crash
// would repeat records.
type Scope uint64

const fnvBasis, fnvPrime = 14695981039346656037, 1099511628211

// NewScope returns the hash of name.
func NewScope(name string) Scope { return Scope(fnvBasis).WithName(name) }

// WithName adds a name and a terminating zero byte to the hash.
func (s Scope) WithName(name string) Scope {
	for i := range len(name) {
		s = (s ^ Scope(name[i])) * fnvPrime
	}
	return s * fnvPrime
}

// WithNumber adds a number to the hash.
func (s Scope) WithNumber(n int64) Scope {
	for i := range 8 {
		s = (s ^ Scope(byte(n>>(8*i)))) * fnvPrime
	}
	return s
}

// Writer adds ids to records. It is not safe for concurrent use.
type Writer struct {
	Epoch string

	buf []byte
}

// Set gives record i of b its id. It also derives the otherwise random key of a dead letter from the
// id, because a sink skips a record only if both match.
func (w *Writer) Set(b *format.Batch, i int, txn string, scope Scope, row int64) {
	r := &b.Records[i]
	var hash [8]byte
	binary.BigEndian.PutUint64(hash[:], uint64(scope))
	id := append(append(w.buf[:0], w.Epoch...), '/')
	id = append(append(id, txn...), '/')
	id = append(base64.RawURLEncoding.AppendEncode(id, hash[:]), '.')
	id = append(strconv.AppendInt(id, row, 10), '.', r.Role())
	if r.Rejection != 0 {
		id = append(id, 'x')
		sum := sha256.Sum256(id)
		copy(b.Key(i), base32.StdEncoding.EncodeToString(sum[:]))
	}
	b.SetMessageID(i, id)
	w.buf = id
}
