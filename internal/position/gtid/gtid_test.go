package gtid

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
	"pgregory.net/rapid"

	"cdcd/event"
)

const (
	uuidA = "b46a8801-e6e3-11f1-9a31-02fc00000001"
	uuidB = "c46a8801-e6e3-11f1-9a31-02fc00000001"
)

func TestGTIDSet_ParseAndPrint(t *testing.T) {
	f := func(flavor event.Flavor, in, want string) {
		t.Helper()
		set, err := ParseSet(flavor, in)
		if err != nil {
			t.Errorf("%q: %v", in, err)
			return
		}
		if got := set.String(); got != want {
			t.Errorf("%q prints %q, want %q", in, got, want)
		}
	}
	f(event.MySQL, "", "")
	f(event.MySQL, uuidA+":5", uuidA+":5")
	f(event.MySQL, uuidA+":4-5:1-3", uuidA+":1-5")
	f(event.MySQL, uuidB+":1,\n"+uuidA+":1-2:9", uuidA+":1-2:9,"+uuidB+":1")
	f(event.MySQL, uuidA+":1-3:blue:4-5:_x:1", uuidA+":1-3:_x:1:blue:4-5")
	f(event.MySQL, strings.ToUpper(uuidA)+":1:BLUE:2", uuidA+":1:blue:2")
	f(event.MySQL, uuidA+":a:1:b2:7", uuidA+":a:1:b2:7")
	f(event.MariaDB, "", "")
	f(event.MariaDB, "1-2-7, 0-1-5", "0-1-5,1-2-7")
}

func TestMySQLSet_Without(t *testing.T) {
	f := func(set, less, want string) {
		t.Helper()
		s, err1 := ParseMySQLSet(set)
		l, err2 := ParseMySQLSet(less)
		if err1 != nil || err2 != nil {
			t.Fatal(err1, err2)
		}
		if got := s.Without(l).String(); got != want {
			t.Errorf("%s without %s is %s, want %s", set, less, got, want)
		}
	}
	f(uuidA+":1-9", uuidA+":3", uuidA+":1-2:4-9")
	f(uuidA+":1-9", uuidA+":1:5-6:9", uuidA+":2-4:7-8")
	f(uuidA+":1-3:7,"+uuidB+":1", uuidA+":2-8,"+uuidB+":1", uuidA+":1")
	f(uuidA+":1-3:blue:1-3", uuidA+":blue:2", uuidA+":1-3:blue:1:3")
	f(uuidA+":1-3", uuidB+":1-3", uuidA+":1-3")
	f("", uuidB+":1", "")

	set, err := ParseMySQLSet(uuidA + ":1-3")
	if err != nil {
		t.Fatal(err)
	}
	one, _ := ParseMySQLSet(uuidA + ":5")
	grown := set.Add(&MySQL{one.sids[0].sid, 4}).Add(&MySQL{one.sids[0].sid, 5}).(*MySQLSet)
	if got := grown.Without(one).String(); got != uuidA+":1-4" {
		t.Errorf("of a set that grew: %s", got)
	}
}

func TestGTIDSet_MalformedIsRefused(t *testing.T) {
	f := func(flavor event.Flavor, in string) {
		t.Helper()
		if _, err := ParseSet(flavor, in); !errors.Is(err, ErrMalformed) {
			t.Errorf("%q: got %v, want ErrMalformed", in, err)
		}
	}
	for _, in := range []string{"x", uuidA, uuidA + ":", uuidA + ":0", uuidA + ":5-4", uuidA + ":1-", uuidA + ":tag", uuidA[:30] + ":1", "0-1-5"} {
		f(event.MySQL, in)
	}
	for _, in := range []string{"x", "0-1", "0-1-5-6", "a-1-5", "0-1--5", uuidA + ":1"} {
		f(event.MariaDB, in)
	}
}

func TestMariaSet_LastOfEachDomain(t *testing.T) {
	var set Set = MariaDBSet{}
	for _, g := range []MariaDB{{0, 1, 5}, {2, 1, 1}, {0, 3, 6}} {
		set = set.Add(g)
	}
	if got, want := set.String(), "0-3-6,2-1-1"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestMySQLSet_InARow: sets that were made in advance are right, and so are the texts of their
// GTIDs, also when another origin comes between.
func TestMySQLSet_InARow(t *testing.T) {
	var a, b MySQL
	if !parseUUID(uuidA, &a.SID.UUID) || !parseUUID(uuidB, &b.SID.UUID) {
		t.Fatal("uuid")
	}
	var set Set = &MySQLSet{}
	var printer Printer
	var sets []Set
	var got, want []string
	for i := range 10 * allocBatch {
		g := &a
		if i%(3*allocBatch) < 2 {
			g = &b
		}
		g.GNO++
		set = set.Add(g)
		sets, got, want = append(sets, set), append(got, printer.Text(g)), append(want, g.String())
	}
	if !slices.Equal(got, want) {
		t.Errorf("GTIDs %q, want %q", got, want)
	}
	model := &MySQLSet{}
	for i, set := range sets {
		if err := model.parseOrigin(want[i]); err != nil || set.String() != model.String() {
			t.Fatalf("after %s: %s, want %s (%v)", want[i], set, model, err)
		}
	}
}

// Whatever the order transactions arrive in, the set prints as go-mysql's own
// does, and sets made earlier do not change.
func TestMySQLSet_AgreesWithModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		model, err := mysql.ParseMysqlGTIDSet("")
		if err != nil {
			t.Fatal(err)
		}
		var set Set = &MySQLSet{}
		before := map[Set]string{}
		for range rapid.IntRange(0, 40).Draw(t, "transactions") {
			g := MySQL{GNO: rapid.Uint64Range(1, 12).Draw(t, "gno")}
			if !parseUUID(rapid.SampledFrom([]string{uuidA, uuidB}).Draw(t, "uuid"), &g.SID.UUID) {
				t.Fatal("uuid")
			}
			before[set] = set.String()
			set = set.Add(&g)
			if err := model.Update(g.String()); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := set.String(), model.String(); got != want {
			t.Fatalf("got %s, want %s", got, want)
		}
		for s, text := range before {
			if s.String() != text {
				t.Fatalf("a set that printed %s now prints %s", text, s)
			}
		}
	})
}

func FuzzGTIDSet(f *testing.F) {
	f.Add(uuidA + ":1-3:blue:4-5")
	f.Add("0-1-5,1-2-7")
	f.Fuzz(func(t *testing.T, text string) {
		for _, flavor := range []event.Flavor{event.MySQL, event.MariaDB} {
			set, err := ParseSet(flavor, text)
			if err != nil {
				continue
			}
			again, err := ParseSet(flavor, set.String())
			if err != nil || again.String() != set.String() {
				t.Errorf("%q reads as %q, then as %v, %v", text, set, again, err)
			}
		}
	})
}
