package note

import (
	"fmt"
	"testing"

	"cdcd/schema"
)

func TestFilter(t *testing.T) {
	output := func(name string, i int) Output {
		return Output{Table: schema.ID{Database: "d", Name: fmt.Sprint(name, i)}}
	}
	var f Filter
	for i := range 1000 {
		f.Add(output("old", i))
	}
	wrong := 0
	for i := range 1000 {
		if !f.MayContain(output("old", i)) {
			t.Fatalf("lost output %d", i)
		}
		if f.MayContain(output("new", i)) {
			wrong++
		}
	}
	if wrong > 3 {
		t.Errorf("%d of 1,000 other outputs match", wrong)
	}
	f.Add(Output{Table: output("a", 0).Table, Contract: "c"})
	if !f.MayContain(Output{Table: output("b", 0).Table, Contract: "c"}) {
		t.Error("a contract is lost if its table returns with another name")
	}
}

// The bits are stored, so a later release must choose the same ones.
func TestFilter_StableBits(t *testing.T) {
	if got := new(Filter).findBits(Output{Table: schema.ID{Database: "d", Name: "t"}}); got != [3]int{18837, 21913, 25375} {
		t.Errorf("got %v", got)
	}
}
