package rows

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"math"
	"math/big"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// guesses holds column values that might be published as a given value, in any handling mode.
type guesses struct {
	candidates []event.Value
	// probes detect a lossy conversion: if one of them also produces the published value, the
	// candidates are incomplete.
	probes []event.Value
	// invalidDates has one invalid date of each kind. If all of them produce the published value, it stands for
	// every invalid date. Otherwise they are probes.
	invalidDates []event.Value
}

func guessValues(c *schema.Column, s *shape.Schema, v *shape.Value) *guesses {
	g := new(guesses)
	switch c.Type {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt:
		kind := event.Int
		if c.Unsigned || c.Zerofill {
			kind = event.Uint
		}
		g.addWithNeighbors(kind, integerBits(s, v), 1)
	case schema.TypeYear:
		g.addNumbers(event.Year, integerBits(s, v), 0)
	case schema.TypeBit:
		reversed := slices.Clone(v.Bytes)
		slices.Reverse(reversed)
		for _, n := range []*big.Int{unscaledNumber(s, v, 0), new(big.Int).SetBytes(v.Bytes), new(big.Int).SetBytes(reversed)} {
			if n.Sign() >= 0 && n.BitLen() <= max(c.Length, 1) {
				g.addNumbers(event.Bit, n.Uint64())
			}
		}
	case schema.TypeDecimal:
		g.addDecimal(c, s, v)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		if c.Type == schema.TypeFloat && (c.Length <= 24 || c.Scale >= 0) {
			g.addNumbers(event.Float32, uint64(math.Float32bits(float32(v.Float()))))
		} else {
			g.addWithNeighbors(event.Float64, v.Num, 1)
		}
	case schema.TypeDate, schema.TypeDatetime, schema.TypeTimestamp:
		g.addDates(c, v)
	case schema.TypeTime:
		g.addTimes(c, v)
	case schema.TypeEnum, schema.TypeSet:
		g.addMembers(c, string(v.Bytes))
	case schema.TypeBinary, schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		g.addBytes(event.Binary, v.Bytes)
		for _, parse := range []func(string) ([]byte, error){hex.DecodeString, base64.StdEncoding.DecodeString, base64.URLEncoding.DecodeString} {
			if b, err := parse(string(v.Bytes)); err == nil {
				g.addBytes(event.Binary, b)
			}
		}
	case schema.TypeUUID:
		g.addUUIDs(string(v.Bytes))
	default:
		g.addBytes(event.String, v.Bytes)
	}
	if c.Nullable {
		g.addNumbers(event.Null, 0)
	}
	return g
}

func (g *guesses) addNumbers(kind event.Kind, numbers ...uint64) {
	for _, n := range numbers {
		g.candidates = append(g.candidates, event.Value{Kind: kind, Num: n})
	}
}

func (g *guesses) addBytes(kind event.Kind, b []byte) {
	g.candidates = append(g.candidates, event.Value{Kind: kind, Bytes: b})
}

func (g *guesses) addWithNeighbors(kind event.Kind, n, step uint64) {
	g.addNumbers(kind, n)
	g.probes = append(g.probes, event.Value{Kind: kind, Num: n - step}, event.Value{Kind: kind, Num: n + step})
}

func (g *guesses) addDecimal(c *schema.Column, s *shape.Schema, v *shape.Value) {
	precision, scale := decimal.Declared(c)
	unscaled := unscaledNumber(s, v, scale)
	if precision <= decimal.MaxSmall {
		g.addWithNeighbors(event.Decimal, lowBits(unscaled), 1)
		return
	}
	pack := func(delta int64) event.Value {
		n := new(big.Int).Add(unscaled, big.NewInt(delta))
		return event.Value{Kind: event.BigDecimal, Bytes: shape.DecimalReading{Precision: precision, Scale: scale}.Pack(n)}
	}
	g.candidates, g.probes = append(g.candidates, pack(0)), append(g.probes, pack(-1), pack(1))
}

func (g *guesses) addMembers(c *schema.Column, text string) {
	var bits, emptyBit uint64
	labels := strings.Split(text, ",")
	for i, member := range c.Members {
		matches := func(label string) bool { return label == member || label == strings.TrimRight(member, " ") }
		switch {
		case c.Type == schema.TypeEnum:
			if matches(text) {
				g.addNumbers(event.Enum, uint64(i+1))
			}
		case matches(""):
			emptyBit = 1 << i
		case slices.ContainsFunc(labels, matches):
			bits |= 1 << i
		}
	}
	if c.Type == schema.TypeEnum {
		g.addNumbers(event.Enum, 0)
	} else {
		g.addNumbers(event.Set, bits, bits|emptyBit)
	}
}

// addUUIDs adds a UUID, and those that the stream turns into it by moving their trailing zero
// bytes to the front.
func (g *guesses) addUUIDs(text string) {
	b, _ := hex.DecodeString(strings.ReplaceAll(text, "-", ""))
	g.addBytes(event.Binary, b)
	for bytes.HasPrefix(b, []byte{0}) && !bytes.HasSuffix(b, []byte{0}) {
		b = b[1:]
		g.addBytes(event.Binary, b)
	}
}

// unscaledNumber returns v × 10^scale, rounded, or 0 if v is not a number.
func unscaledNumber(s *shape.Schema, v *shape.Value, scale int) *big.Int {
	var r *big.Rat
	switch v.Kind {
	case shape.Float32, shape.Float64:
		r = new(big.Rat).SetFloat64(v.Float())
	case shape.String:
		r, _ = new(big.Rat).SetString(string(v.Bytes))
	case shape.Bytes:
		n := new(big.Int).SetBytes(v.Bytes)
		if n.BitLen() == 8*len(v.Bytes) { // negative in two's complement
			n.Sub(n, new(big.Int).Lsh(big.NewInt(1), uint(n.BitLen())))
		}
		r = new(big.Rat).SetFrac(n, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(s.Scale())), nil))
	default:
		r = big.NewRat(v.Int64(), 1)
	}
	n := new(big.Int)
	if r != nil {
		n.SetString(strings.Replace(r.FloatString(scale), ".", "", 1), 10)
	}
	return n
}

// integerBits returns the last 64 bits of v, rounded, or 0 if v is not a number.
func integerBits(s *shape.Schema, v *shape.Value) uint64 {
	if shape.Int8 <= v.Kind && v.Kind <= shape.Int64 {
		return uint64(v.Int64())
	}
	return lowBits(unscaledNumber(s, v, 0))
}

// lowBits returns the last 64 bits of n in two's complement.
func lowBits(n *big.Int) uint64 {
	return new(big.Int).And(n, new(big.Int).SetUint64(math.MaxUint64)).Uint64()
}
