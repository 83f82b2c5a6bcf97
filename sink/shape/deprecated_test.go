package shape

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
)

func TestProgram_Unknown(t *testing.T) {
	var b Builder
	b.Cells(After, []Cell{
		NewCell(nil, &Column{Index: 0, Name: "a"}, nil, nil, nil),
		NewCell(nil, &Column{Index: 1, Name: "b"}, nil, nil, nil),
	})
	if got := b.Program().Unknown(nil, After, []event.Value{{Kind: event.Int}, {Kind: event.Absent}}); string(got) != "b" {
		t.Errorf("got %q, want b", got)
	}
}

// The moved functions return what they returned in release 0.2.
func TestMovedFunctions(t *testing.T) {
	r, size := Rune([]byte("\xed\xa0\x80"))
	got := fmt.Sprintf("%s %s %v %d %d %x %d %x %x %d %s", AppendFloat(nil, 1e7, 64), AppendDecimal(nil, []byte{0xff}, 2),
		JavaMapOrder([]string{"b", "a"}, strings.Clone, 0), JavaBucket("id", 16), JavaHash("id"), r, size,
		AppendUnit(nil, 0xd800), CutText([]byte("a😀"), 0, 2), TextLength([]byte("a😀")), AppendValid(nil, []byte("\xed\xa0\x80")))
	if want := "1.0E7 -0.01 [a b] 11 3355 d800 3 eda080 61eda0bd 3 ?"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
