package java

import "testing"

// The expected values come from Java 17 and Debezium 3.7.1.
func TestHashes(t *testing.T) {
	f := func(name string, got, want int32) {
		t.Helper()
		if got != want {
			t.Errorf("%s: got %d, want %d", name, got, want)
		}
	}
	for text, want := range map[string][2]int32{
		"":                      {0, 89125410},
		"5":                     {53, 2041502571},
		"Müller":                {-1854470916, 1326275557},
		"0123456789abcdef":      {285443752, 26898387},
		"0123456789abcdef€€€€😀": {-649395957, 1769625011},
		"a\xed\xa0\xbd":         {58364, -42031997}, // an unpaired surrogate
	} {
		f("StringHash "+text, StringHash([]byte(text)), want[0])
		f("Murmur3String "+text, Murmur3String([]byte(text)), want[1])
	}
	f("Murmur3Int", Murmur3Int(-2), 1322585103)
	f("-42949672.96", BigDecimalHash([]byte("\xff\x00\x00\x00\x00"), 2), -959)
	f("999999999999999999.99", BigDecimalHash([]byte("\x05\x6b\xc7\x5e\x2d\x63\x0f\xff\xff"), 2), -1772434261)
	f("ByteBufferHash", ByteBufferHash([]byte{1, 0xff}), 931)
}
