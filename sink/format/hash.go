package format

import (
	"crypto/md5"  //nolint:gosec // chosen by the user, for what is there already
	"crypto/sha1" //nolint:gosec // the same
	"crypto/sha256"
	"crypto/sha3"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"strings"

	"cdcd/internal/java"
	"cdcd/schema"
)

// HashForm is how a text becomes the bytes that are hashed.
type HashForm uint8

// The forms.
const (
	HashSerialized HashForm = iota + 1 // as Java serialises a String (column.mask.hash)
	HashPlain                          // UTF-8 (column.mask.hash.v2)
)

// Hash prints the digest of salt and text in hexadecimal, cut to the length of the
// column. NULL stays NULL. An algorithm has its name in Java, without case; the
// error names those that there are, and no salt.
// Source: MaskStrings.HashValueConverter.
func Hash(form HashForm, algorithm, salt string) (Action, error) {
	sum, ok := digests[digestName(algorithm)]
	if !ok {
		return Action{}, fmt.Errorf("hash algorithm %q is not known: MD5, SHA-1, SHA-224, SHA-256, SHA-384, SHA-512, SHA-512/224, SHA-512/256 and SHA3-224 to SHA3-512 are", algorithm)
	}
	hash := hashed(form, sum, []byte(salt))
	return Action{masks: true, apply: func(_ *JSON, c *schema.Column, col *column) {
		col.schema.Params = append(col.schema.Params, masked)
		col.rewrite(c, hash)
		if n := typeLength(c); n > 0 {
			col.rewrite(c, cutText(n))
		}
	}}, nil
}

// digestName brings the names that Java knows an algorithm by to one.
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

// digests append the digest of data to dst in hexadecimal; data may lie in dst's
// memory.
var digests = map[string]func(dst, data []byte) []byte{
	"MD5":         func(dst, b []byte) []byte { s := md5.Sum(b); return hex.AppendEncode(dst, s[:]) },  //nolint:gosec // see the import
	"SHA-1":       func(dst, b []byte) []byte { s := sha1.Sum(b); return hex.AppendEncode(dst, s[:]) }, //nolint:gosec // see the import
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

// hashed replaces a text by its digest. What is hashed is put together after the text,
// so that a row needs no memory of its own.
func hashed(form HashForm, sum func(dst, data []byte) []byte, salt []byte) rewriter {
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
