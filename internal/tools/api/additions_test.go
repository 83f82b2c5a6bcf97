package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/google/go-cmp/cmp"
)

// enterTree changes to a new directory with the given files.
func enterTree(t *testing.T, files map[string]string) {
	t.Helper()
	tree := fstest.MapFS{}
	for path, text := range files {
		tree[path] = &fstest.MapFile{Data: []byte(text)}
	}
	t.Chdir(t.TempDir())
	if err := os.CopyFS(".", tree); err != nil {
		t.Fatal(err)
	}
}

func TestListNames(t *testing.T) {
	enterTree(t, map[string]string{
		"go.mod":            "module cdcd\ngo 1.26",
		"clients/c/c.go":    "package c; const Client = 1",
		"cmd/m/m.go":        "package main; const Command = 1; func main() {}",
		"internals/i.go":    "package internals; const C = 1",
		"tests/t_test.go":   "package tests; const Test = 1",
		"p/internal/x/x.go": "package x; type T struct{ F int }; func (*T) M() {}; type I interface{ N() }",
		"p/p.go": `package p
			import "cdcd/p/internal/x"
			type Alias = x.T
			type Defined x.T
			type Interface interface{ x.I; private() }
			type Promoted struct{ *inner; private int }
			type inner struct{ x.T; *inner }
			type Ambiguous struct{ x.T; Defined }
			type Generic[E any] struct{ Nested []struct{ Leaf E } }
			type node struct{ Next *node }
			type unreachable struct{ F int }
			var V map[string]Generic[node]
			func New() (*node, x.T, error) { return nil, x.T{}, nil }`,
	})
	got, err := listNames(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	want := strings.Fields(`internals.C
		p.Alias p.Alias.F p.Alias.M
		p.Ambiguous p.Ambiguous.Defined p.Ambiguous.M p.Ambiguous.T
		p.Defined p.Defined.F
		p.Generic p.Generic.Nested p.Generic.Nested.Leaf
		p.Interface p.Interface.N
		p.New p.New.Next
		p.Promoted p.Promoted.F p.Promoted.M p.Promoted.T
		p.V p.V.Next`)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("the names differ (-want +got):\n%s", diff)
	}
}

func TestCheckAdditions(t *testing.T) {
	const complete = "p.New a reason\np.New.F a reason\n"
	f := func(list, want string) {
		t.Helper()
		enterTree(t, map[string]string{releasedPath: "p.Old\n", additionsPath: list})
		if err := checkAdditions([]string{"p.New", "p.New.F", "p.Old"}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("list %q: got %v, want %q", list, err, want)
		}
	}
	f("# a comment\n\n"+complete, "<nil>")
	f("", "additions.txt\np.New\np.New.F")
	f("p.New a reason", "additions.txt\np.New.F")
	f("p.New a reason\np.New.F \t", ":2: p.New.F has no reason")
	f(complete+"p.Old a reason", ":3: p.Old is not a new")
	f(complete+"p.Removed a reason", ":3: p.Removed is not a new")
	f(complete+"p.New a reason", ":3: p.New is listed twice")
}
