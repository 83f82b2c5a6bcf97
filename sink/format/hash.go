package format

import (
	"crypto/md5"  //nolint:gosec // users may need it to match existing hashes
	"crypto/sha1" //nolint:gosec // users may need it to match existing hashes
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/schema"
)

// HashForm selects how a string is encoded before it is hashed.
type HashForm uint8

// String encodings for hashing.
const (
	HashSerialized HashForm = iota + 1 // Java object serialization (column.mask.hash)
	HashPlain                          // UTF-8 (column.mask.hash.v2)
)

// Hash replaces a string with its salted digest in hex, truncated to the column's length. NULL
// stays NULL. algorithm is a case-insensitive Java algorithm name. The error lists the
// supported algorithms and never contains the salt.
// Source: MaskStrings.HashValueConverter.
func Hash(form HashForm, algorithm, salt string) (Action, error) {
	sum, ok := digests[digestName(algorithm)]
	if !ok {
		return Action{}, fmt.Errorf("unknown hash algorithm %q; use MD5, SHA-1, SHA-224, SHA-256, SHA-384, SHA-512, SHA-512/224, SHA-512/256 or SHA3-224 to SHA3-512", algorithm)
	}
	hash := hashRewriter(form, sum, []byte(salt))
	return Action{masks: true, apply: func(_ *Encoder, c *schema.Column, col *column) {
		col.schema.Params = append(col.schema.Params, maskedParam)
		col.rewriteValues(c, hash)
		if n := typeLength(c); n > 0 {
			col.rewriteValues(c, truncateString(n))
		}
	}}, nil
}

// digestName returns the canonical name for a Java algorithm name or alias.
func digestName(name string) string {
	name = strings.ToUpper(name)
	if bits, ok := strings.CutPrefix(name, "SHA"); ok && !strings.HasPrefix(bits, "-") && !strings.HasPrefix(bits, "3-") {
		if bits == "" {
			bits = "1"
		}
		return "SHA-" + bits
	}
	return name
}

// digests maps each algorithm to a function that appends the hex digest of data to dst. data
// may overlap dst's memory.
var digests = map[string]func(dst, data []byte) []byte{
	"MD5":         func(dst, b []byte) []byte { s := md5.Sum(b); return hex.AppendEncode(dst, s[:]) },  //nolint:gosec // the user chooses the algorithm, as in Debezium
	"SHA-1":       func(dst, b []byte) []byte { s := sha1.Sum(b); return hex.AppendEncode(dst, s[:]) }, //nolint:gosec // the user chooses the algorithm, as in Debezium
	"SHA-224":     func(dst, b []byte) []byte { s := sha256.Sum224(b); return hex.AppendEncode(dst, s[:]) },
	"SHA-256":     func(dst, b []byte) []byte { s := sha256.Sum256(b); return hex.AppendEncode(dst, s[:]) },
	"SHA-384":     func(dst, b []byte) []byte { s := sha512.Sum384(b); return hex.AppendEncode(dst, s[:]) },
	"SHA-512":     func(dst, b []byte) []byte { s := sha512.Sum512(b); return hex.AppendEncode(dst, s[:]) },
	"SHA-512/224": func(dst, b []byte) []byte { s := sha512.Sum512_224(b); return hex.AppendEncode(dst, s[:]) },
	"SHA-512/256": func(dst, b []byte) []byte { s := sha512.Sum512_256(b); return hex.AppendEncode(dst, s[:]) },
	"SHA3-224":    func(dst, b []byte) []byte { s := sha3.Sum224(b); return hex.AppendEncode(dst, s[:]) },
	"SHA3-256":    func(dst, b []byte) []byte { s := sha3.Sum256(b); return hex.AppendEncode(dst, s[:]) },
	"SHA3-384":    func(dst, b []byte) []byte { s := sha3.Sum384(b); return hex.AppendEncode(dst, s[:]) },
	"SHA3-512":    func(dst, b []byte) []byte { s := sha3.Sum512(b); return hex.AppendEncode(dst, s[:]) },
}

// hashRewriter returns a rewriter that replaces a string with its digest. It builds the hash
// input at the end of dst to avoid an allocation per row.
func hashRewriter(form HashForm, sum func(dst, data []byte) []byte, salt []byte) rewriter {
	appendForm := java.AppendUTF8
	if form == HashSerialized {
		appendForm = java.AppendSerializedString
	}
	return func(dst []byte, start int) []byte {
		end := len(dst)
		dst = append(dst, salt...)
		dst = appendForm(dst, dst[start:end])
		return sum(dst[:start], dst[end:])
	}
}
