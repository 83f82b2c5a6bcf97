package schema

import (
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestDefine_Limits(t *testing.T) {
	nested := func(n int) string { return "a INT DEFAULT " + strings.Repeat("(", n) + "1" + strings.Repeat(")", n) }
	columns := func(n int) string {
		var list strings.Builder
		for i := range n {
			fmt.Fprintf(&list, "c%d INT, ", i)
		}
		return list.String() + "KEY (c0)"
	}
	for body, want := range map[string]error{
		nested(50): nil, nested(450_000): errTooManyLevels,
		columns(4096): nil, columns(4097): errTooManyColumns, columns(60_000): errTooManyColumns,
	} {
		_, err := New().Define(ID{Database: "d", Name: "t"}, "CREATE TABLE t ("+body+")")
		if !errors.Is(err, want) || errors.Is(err, ErrDefinition) != (want != nil) {
			t.Errorf("%.20s (%d bytes): got %v, want %v", body, len(body), err, want)
		}
	}
}
