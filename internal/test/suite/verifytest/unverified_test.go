package verifytest

import (
	"strings"
	"testing"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/verify/repair"
)

// awaitUnverified waits until a connector has no mark, and a number of unverified topics.
func (f *fixture) awaitUnverified(name string, count int) (list status.MarkList) {
	f.t.Helper()
	f.Until(time.Minute, "the topics are unverified", func() bool {
		list = f.AwaitMarks(name)
		return len(list.Unverified) == count
	})
	return list
}

func TestUnverified_TableThatCannotBeRepaired(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE t (id INT PRIMARY KEY, n INT) ENGINE=MyISAM", "INSERT INTO t VALUES (1, 1)")
	name := f.addConnector("m", nil)
	f.start()
	f.exec("ALTER TABLE t MODIFY n BIGINT")
	if fix := f.awaitUnverified(name, 1).Unverified[0].Fix; !strings.HasPrefix(fix, "cdcd verify ") {
		t.Errorf("the command is %q", fix)
	}
	f.command(name, "--unverified").wait().wantCode(0)
	f.awaitUnverified(name, 0)
}

func TestUnverified_EndsOrBecomesMark(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createCounted(30, "equal", "changed", "clean")
	manual, auto := f.addConnector("m", nil), f.addConnector("a", map[string]string{"cdcd.repair.mode": "auto"})
	f.start()
	f.execUnlogged("UPDATE changed SET note = 'converted'")
	for _, column := range []string{"note TINYTEXT", "note TEXT", "note MEDIUMTEXT"} {
		f.exec("ALTER TABLE equal MODIFY "+column, "ALTER TABLE changed MODIFY "+column)
	}
	f.awaitUnverified(manual, 2)
	f.awaitUnverified(auto, 2)

	f.command(manual, "--marked").wait().wantCode(0).wantOutput("no marked topics")
	c := f.command(manual, "--unverified").wait()
	c.wantOutput("equal is no longer unverified", f.db+".changed --marked --repair", "--marked instead of --unverified")
	if strings.Contains(c.output(), ".clean") {
		t.Errorf("the command compared a clean topic: %s", c.output())
	}
	if list := f.AwaitMarks(manual, "changed verify"); len(list.Unverified) > 0 {
		t.Errorf("got %+v beside the mark", list.Unverified)
	}

	// The DDL explains more overwrites than cdcd.repair.max.writes allows, also after the mark has replaced the state.
	f.command(auto, f.db+".changed").wait()
	f.AwaitMarks(auto, "changed verify")
	f.command(auto, "--unverified").wait().wantCode(0)
	wantVerdict(t, f.post(auto, "", `{"marked":true}`)["changed"], repair.Repaired, 30)
	if list := f.awaitUnverified(auto, 0); len(list.Superseded) > 0 {
		t.Errorf("got %+v after the repair", list.Superseded)
	}
	f.command(manual, "--marked", "--repair", "--yes").wait().wantCode(0)
	f.awaitUnverified(manual, 0)
	f.command(manual, "--unverified").wait().wantCode(0).wantOutput("no unverified topics")
}
