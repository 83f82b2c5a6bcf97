package ledger

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/hide"
	"cdcd/schema"
)

// TestLedger_Random reuses a few names in many ways. The secret column is recognized by its type.
func TestLedger_Random(t *testing.T) {
	seeds := 100
	if os.Getenv("CDCD_TEST_ALL") != "" {
		seeds = 3000
	}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := newStream(t, `column.exclude.list=s\.a\.x`, "CREATE TABLE a (id INT, x BLOB, y TEXT)", "CREATE TABLE b (id INT, x TEXT, y TEXT)")
			g := &generator{stream: s, Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
			g.do("load")
			for range 16 {
				g.step()
			}
			g.nameSecrets()
			g.check(true)
		})
	}
}

type generator struct {
	*stream
	*rand.Rand
	trace []string
}

func (g *generator) must(step string, err error) {
	g.trace = append(g.trace, step)
	if err != nil {
		g.failf("%v", err)
	}
	g.check(false)
}

func (g *generator) do(step string) { g.must(step, g.run(step)) }

func (g *generator) failf(format string, args ...any) {
	g.t.Fatalf("%s after:\n%s", fmt.Sprintf(format, args...), strings.Join(g.trace, "\n"))
}

// check requires that every secret is hidden. If exact, the other columns are published or reported, and
// another process sees the same.
func (g *generator) check(exact bool) {
	tables := g.ledger.cfg.Tracker.Tables()
	for _, t := range tables {
		for _, c := range t.Columns {
			name, published := t.ID.String()+"."+c.Name, isClear(&g.cfg, t.ID, c.Name)
			reported := slices.ContainsFunc(g.notices, func(n string) bool { return strings.HasPrefix(n, "column "+name+" ") })
			if secret := c.Type == schema.TypeBlob; (secret && published) || (exact && !secret && !published && !reported && g.cfg.Filter.Table(t.ID)) {
				g.failf("%s is published: %t", name, published)
			}
		}
	}
	if exact {
		other, _, _ := config.Parse("test", g.props)
		records, _ := hide.ReadRecords(g.history)
		other.Filter.Lineage().Observe(records, tables)
		if got, want := g.listClear(&other), g.listClear(&g.cfg); got != want {
			g.failf("another process sees %s instead of %s", got, want)
		}
	}
}

// nameSecrets replaces the rule with the current names.
func (g *generator) nameSecrets() {
	var names []string
	for _, t := range g.ledger.cfg.Tracker.Tables() {
		if t.Columns[1].Type == schema.TypeBlob {
			names = append(names, t.ID.String()+"."+t.Columns[1].Name)
		}
	}
	g.do("edit column.exclude.list=" + strings.Join(names, ","))
}

func (g *generator) step() {
	tracker := g.ledger.cfg.Tracker
	t := tracker.Tables()[g.IntN(len(tracker.Tables()))]
	other := schema.ID{Database: []string{"s", "s", "other"}[g.IntN(3)], Name: string(rune('a' + g.IntN(3)))}
	from, to := t.Columns[1+g.IntN(2)].Name, string(rune('x'+g.IntN(3)))
	clauses := " RENAME COLUMN " + from + " TO " + to
	if t.Column(to) >= 0 && from != to {
		clauses += ", RENAME COLUMN " + to + " TO " + from
	}
	switch n, free := g.IntN(9), tracker.Table(other) == nil; {
	case n == 0 && free:
		g.do(fmt.Sprintf("CREATE TABLE %s LIKE %s", other, t.ID))
	case n <= 2 && free:
		g.do(fmt.Sprintf("RENAME TABLE %s TO %s", t.ID, other))
	case n <= 2 && other != t.ID && other.Database == t.ID.Database:
		g.do(fmt.Sprintf("RENAME TABLE %s TO tmp, %s TO %[1]s, tmp TO %[2]s", t.ID, other))
	case n == 3:
		stem := t.ID.Database + "._" + t.ID.Name
		g.do(fmt.Sprintf("CREATE TABLE %s_gho LIKE %s", stem, t.ID))
		g.do("ALTER TABLE " + stem + "_gho" + clauses)
		g.do("restart")
		g.do(fmt.Sprintf("RENAME TABLE %s TO %s_del, %[2]s_gho TO %[1]s", t.ID, stem))
		g.do("DROP TABLE " + stem + "_del")
	case n == 4:
		g.nameSecrets()
	case n == 5:
		position := g.IntN(g.read + 1)
		g.must(fmt.Sprint("rewind to ", position), g.reset(position))
		for g.read < len(g.binlog) {
			g.must("read", g.readTo(g.read+1))
			if g.IntN(3) == 0 {
				g.must("restart", g.start(nil))
			}
		}
	case n == 6:
		g.do("unread ALTER TABLE " + t.ID.String() + clauses)
		g.do("skip")
	default:
		g.do("ALTER TABLE " + t.ID.String() + clauses)
	}
}
