package java

import (
	"math"
	"testing"
)

func TestParseFloat(t *testing.T) {
	for text, want := range map[string]float64{"\x011.5f": 1.5, "-Infinity": math.Inf(-1), "1e999": math.Inf(1), "0x1.8p1d": 3, ".5": 0.5, "5.": 5} {
		if got, ok := ParseFloat(text, 64); !ok || got != want {
			t.Errorf("%q: got %v, %t", text, got, ok)
		}
	}
	for _, text := range []string{"", "inf", "nan", "0x10", "1_0", "1e", "."} {
		if got, ok := ParseFloat(text, 64); ok {
			t.Errorf("%q: got %v", text, got)
		}
	}
}

func TestParseInt_DigitsOfOtherScripts(t *testing.T) {
	if got, ok := ParseInt("-١٢٣", 8); !ok || got != -123 {
		t.Errorf("got %d, %t", got, ok)
	}
}

func TestDecimal_Int64(t *testing.T) {
	for text, want := range map[string]int64{"-12.75": -12, "1e3": 1000, "18446744073709551615": -1, ".9": 0} {
		if d, ok := ParseDecimal(text); !ok || d.Int64() != want {
			t.Errorf("%s: got %v, %t", text, d, ok)
		}
	}
}

// FuzzParseDecimal checks that a decimal survives Kafka Connect's encoding.
func FuzzParseDecimal(f *testing.F) {
	for _, seed := range []string{"-128", "0.00", "+1.28E+2", "1e10001", "-.5e-3"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		if d, ok := ParseDecimal(text); ok && NewDecimal(d.Bytes(), d.Scale).Unscaled.Cmp(d.Unscaled) != 0 {
			t.Errorf("%q changed in two's complement", text)
		}
	})
}
