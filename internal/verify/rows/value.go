package rows

import (
	"bytes"
	"encoding/json"
	"net/netip"

	"cdcd/event"
	"cdcd/internal/verify/decode"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// RestoreValue returns a value of column c that one of the conversions publishes exactly as the decoded
// field, whose schema is s. The result is absent if it finds none, as for a geometry or a vector.
func RestoreValue(c *schema.Column, s *shape.Schema, conversions []*shape.Column, decoded decode.Value) event.Value {
	published, ok := connectValue(decoded, s)
	if !ok || (!published.Null() && !isWellFormed(c, published.Bytes)) {
		return event.Value{}
	}
	candidates := guessValues(c, s, &published).candidates
	if r, ok := conversions[0].Reading.(shape.ComputedReading); ok && r.Invert != nil {
		values, _ := r.Invert(string(published.Bytes))
		candidates = append(candidates, values...)
	}
	var room shape.Arena
	for _, conversion := range conversions {
		first := *conversion
		first.Index = 0
		for i, v := range candidates {
			if got, err := first.Value(candidates[i:], &room); err == nil && got.Equal(&published) {
				v.Bytes = bytes.Clone(v.Bytes)
				return v
			}
		}
	}
	return event.Value{}
}

// isWellFormed checks the types whose conversions copy any text. The column may have had another type.
func isWellFormed(c *schema.Column, text []byte) bool {
	switch c.Type {
	case schema.TypeJSON:
		return json.Valid(text)
	case schema.TypeInet4, schema.TypeInet6:
		_, err := netip.ParseAddr(string(text))
		return err == nil
	}
	return true
}
