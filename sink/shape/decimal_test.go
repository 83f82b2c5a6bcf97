package shape

import (
	"bytes"
	"encoding/base64"
	"math/big"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/base/java"
)

// forms are the texts of a decimal, and its bytes in base64. That made of the bytes is the
// same as the one that is made of the row.
func forms(t *testing.T, l DecimalReading, v event.Value) (precise, plain, number, double string) {
	t.Helper()
	unscaled, ok := l.AppendUnscaled(nil, &v)
	a, sameA := l.AppendPlain(nil, &v)
	b, sameB := l.AppendNumber(nil, &v)
	f, sameF := l.Float(&v)
	if ok != sameA || ok != sameB || ok != sameF {
		t.Fatalf("only some of the forms exist: %v %v %v %v", ok, sameA, sameB, sameF)
	}
	if !ok {
		return "", "", "", ""
	}
	if got := java.AppendDecimal(nil, unscaled, l.Scale); !bytes.Equal(got, b) {
		t.Errorf("%s of the unscaled bytes, %s of the row", got, b)
	}
	return base64.StdEncoding.EncodeToString(unscaled), string(a), string(b), string(java.AppendFloat(nil, f, 64))
}

func TestDecimal(t *testing.T) {
	f := func(unscaled int64, precision, scale int, precise, plain, number, double string) {
		t.Helper()
		l := DecimalReading{Precision: precision, Scale: scale}
		packed := event.Value{Kind: event.BigDecimal, Bytes: l.Pack(big.NewInt(unscaled))}
		for _, v := range []event.Value{{Kind: event.Decimal, Num: uint64(unscaled)}, packed} {
			a, b, c, d := forms(t, l, v)
			if a != precise || b != plain || c != number || d != double {
				t.Errorf("%d of (%d,%d), kind %d: got %s %s %s %s", unscaled, precision, scale, v.Kind, a, b, c, d)
			}
		}
	}
	f(12345, 10, 2, "MDk=", "123.45", "123.45", "123.45")
	f(0, 10, 0, "AA==", "0", "0", "0.0")
	f(0, 5, 3, "AA==", "0.000", "0.000", "0.0")
	f(-1, 5, 2, "/w==", "-0.01", "-0.01", "-0.01")
	f(128, 10, 0, "AIA=", "128", "128", "128.0")
	f(-128, 10, 0, "gA==", "-128", "-128", "-128.0")
	f(-129, 10, 0, "/38=", "-129", "-129", "-129.0")
	f(1, 18, 7, "AQ==", "0.0000001", "1E-7", "1.0E-7")
	f(-25, 18, 9, "5w==", "-0.000000025", "-2.5E-8", "-2.5E-8")
	f(999999999999999999, 18, 9, "DeC2s6dj//8=", "999999999.999999999", "999999999.999999999", "1.0E9")
}

func TestDecimal_WrongLengthIsNoValue(t *testing.T) {
	l := DecimalReading{Precision: 20, Scale: 2}
	v := event.Value{Kind: event.BigDecimal, Bytes: []byte{0x80, 1}}
	if a, b, c, d := forms(t, l, v); a+b+c+d != "" {
		t.Errorf("got %q %q %q %q", a, b, c, d)
	}
}

// FuzzPackedDecimal compares the digits and the two's complement of a packed
// decimal with math/big.
func FuzzPackedDecimal(f *testing.F) {
	f.Add("0", uint8(1), uint8(0), false)
	f.Add(strings.Repeat("9", 65), uint8(65), uint8(30), true)
	f.Add("123456789012345678901234567890", uint8(40), uint8(10), true)
	f.Fuzz(func(t *testing.T, digits string, precision, scale uint8, negative bool) {
		l := DecimalReading{Precision: int(precision%65) + 1}
		l.Scale = int(scale) % (min(l.Precision, 30) + 1)
		n, ok := new(big.Int).SetString(digits, 10)
		if !ok || n.Sign() < 0 || len(n.String()) > l.Precision {
			return
		}
		if negative {
			n.Neg(n)
		}
		comparePacked(t, l, n)
	})
}

func comparePacked(t *testing.T, l DecimalReading, n *big.Int) {
	t.Helper()
	v := event.Value{Kind: event.BigDecimal, Bytes: l.Pack(n)}
	precise, plain, _, _ := forms(t, l, v)
	bytes, err := base64.StdEncoding.DecodeString(precise)
	if err != nil || len(bytes) == 0 {
		t.Fatalf("%s of %+v: %s", n, l, precise)
	}
	back := new(big.Int).SetBytes(bytes)
	if bytes[0] >= 0x80 {
		back.Sub(back, new(big.Int).Lsh(big.NewInt(1), uint(8*len(bytes))))
	}
	if back.Cmp(n) != 0 || (len(bytes) > 1 && n.BitLen()/8+1 < len(bytes)) {
		t.Fatalf("%s of %+v: got %s in %d bytes", n, l, back, len(bytes))
	}
	want := new(big.Rat).SetFrac(n, new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(l.Scale)), nil)).FloatString(l.Scale)
	if n.Sign() == 0 {
		want = strings.TrimPrefix(want, "-")
	}
	if plain != want && plain != "-"+want {
		t.Fatalf("%s of %+v: got %s, want %s", n, l, plain, want)
	}
}

func TestDecimal_Shift(t *testing.T) {
	for _, text := range []string{"0", "1", "-1", "127", "-128", "255", "-9223372036854775808", strings.Repeat("9", 40)} {
		n, _ := new(big.Int).SetString(text, 10)
		for shift := 0; len(text)+shift <= 65; shift++ {
			l := DecimalReading{Precision: len(text), Shift: shift}
			v := event.Value{Kind: event.BigDecimal, Bytes: l.Pack(n)}
			if n.IsInt64() {
				v = event.Value{Kind: event.Int, Num: uint64(n.Int64())}
			}
			unscaled, _ := l.AppendUnscaled(nil, &v)
			plain, _ := l.AppendPlain(nil, &v)
			want := new(big.Rat).SetInt(n)
			got, _ := new(big.Rat).SetString(string(java.AppendDecimal(nil, unscaled, shift)))
			if got.Cmp(want) != 0 || string(plain) != want.FloatString(shift) {
				t.Errorf("%s with shift %d: got %s and %s", text, shift, got, plain)
			}
		}
	}
}
