package java

import (
	"bytes"
	"math/big"
	"testing"
)

func TestAppendDecimal(t *testing.T) {
	f := func(unscaled []byte, scale int, want string) {
		t.Helper()
		if got := string(AppendDecimal(nil, unscaled, scale)); got != want {
			t.Errorf("%x, scale %d: got %s, want %s", unscaled, scale, got, want)
		}
	}
	f([]byte{123}, 0, "123")
	f([]byte{123}, 8, "0.00000123")
	f([]byte{123}, 9, "1.23E-7")
	f([]byte{0x85}, -1, "-1.23E+3")
	f([]byte{0}, -2, "0E+2")
	huge, text := append([]byte{1}, make([]byte, 40)...), new(big.Int).Lsh(big.NewInt(1), 320).String()
	f(huge, 0, text)
	f(bytes.Replace(huge, []byte{1}, []byte{0xff}, 1), 0, "-"+text)
}
