package verifytest

import (
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

func TestPlaceholders_PartialServerGetsNotice(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())})
	awaitNotice := func(want bool) {
		t.Helper()
		f.Until(time.Minute, "the status matches binlog_row_image", func() bool {
			out, _ := f.Command("status")
			return strings.Contains(out, "binlog_row_image is NOBLOB") == want
		})
	}
	f.exec("SET GLOBAL binlog_row_image = NOBLOB", "CREATE TABLE t (id INT PRIMARY KEY, n INT, note TEXT)", "INSERT INTO t VALUES (1, 1, 'gift')",
		"CREATE TABLE intact LIKE t", "INSERT INTO intact SELECT * FROM t")
	name := f.addConnector("a", nil)
	f.start()
	f.exec("SET binlog_row_image = NOBLOB", "UPDATE t SET n = 2")
	f.verify().want(verify.ExitUnknown, "t unknown id=1")
	f.AwaitMarks(name)
	awaitNotice(true)

	f.exec("SET GLOBAL binlog_row_image = FULL")
	f.restart(name)
	f.AwaitMarks(name, "t values")
	awaitNotice(false)
	f.verify("--marked", "--repair", "--yes").want(verify.ExitEqual)
	f.AwaitMarks(name)
}
