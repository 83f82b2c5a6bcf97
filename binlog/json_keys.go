package binlog

import "bytes"

// keyCache has the printed keys of the objects that came last. The documents of a column mostly
// have the same objects, and half of their text is keys. Each depth has places of its own, so an
// object keeps its place while its members are printed. A nil cache has no keys.
type keyCache [4][8]objectKeys

// objectKeys are the keys of an object.
type objectKeys struct {
	entries, names []byte // as the object has them
	mark           quoteMark
	printed        []printedKey // none where they do not fit
}

// printedKey is what stands before a value: a brace or a comma, the key and a colon. Its last byte
// is the length of that.
type printedKey [32]byte

// An object with more is printed key by key.
const (
	maxCachedKeys  = 64
	maxCachedNames = 1 << 10 // bytes
)

// cachedKeys returns the keys of an object and claims their bytes, or returns none.
func (j *jsonText) cachedKeys(c *jsonContainer) []printedKey {
	if j.keys == nil || j.depth > len(j.keys) || c.n == 0 || c.n > maxCachedKeys || c.width != 2 {
		return nil
	}
	start := c.values + c.n*(1+c.width)
	last, n := c.keyAt(c.n - 1)
	size := last + n - start
	if size <= 0 || size > min(maxCachedNames, len(c.b)-start, j.unclaimed) {
		return nil
	}
	entries, names := c.b[2*c.width:c.values], c.b[start:start+size]
	places := &j.keys[j.depth-1]
	k := &places[(size+int(names[0]))%len(places)]
	if k.mark != j.mark || !bytes.Equal(k.names, names) || !bytes.Equal(k.entries, entries) {
		k.entries, k.names, k.mark = append(k.entries[:0], entries...), append(k.names[:0], names...), j.mark
		k.printed = printKeys(k.printed, c, start, j.mark)
	}
	if len(k.printed) > 0 {
		j.unclaimed -= size
	}
	return k.printed
}

// printKeys fills keys anew with those of c. It leaves none unless they are short, and lie side
// by side from start on, as a server writes them.
func printKeys(keys []printedKey, c *jsonContainer, start int, mark quoteMark) []printedKey {
	j, separator := jsonText{mark: mark}, byte('{')
	var room [8 * len(printedKey{})]byte // a byte takes seven at most
	keys = keys[:0]
	for i := range c.n {
		var key printedKey
		at, n := c.keyAt(i)
		if at != start || at+n > len(c.b) || n >= len(key) {
			return keys[:0]
		}
		text := append(j.quote(append(room[:0], separator), c.b, at, at+n), ':')
		if len(text) >= len(key) || j.needsPrinter {
			return keys[:0]
		}
		key[len(key)-1] = byte(copy(key[:], text))
		keys, start, separator = append(keys, key), at+n, ','
	}
	return keys
}

// append takes no call where dst has room for all of k.
func (k *printedKey) append(dst []byte) []byte {
	n, size := len(dst), int(k[len(k)-1])%len(k)
	if cap(dst)-n < len(k) {
		return append(dst, k[:size]...)
	}
	const half = len(printedKey{}) / 2 // which one instruction copies
	out := (*printedKey)(dst[n : n+len(k)])
	*(*[half]byte)(out[:half]) = [half]byte(k[:half])
	*(*[half]byte)(out[half:]) = [half]byte(k[half:])
	return dst[:n+size]
}
