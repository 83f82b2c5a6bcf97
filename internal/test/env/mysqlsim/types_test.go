package mysqlsim

import (
	"fmt"
	"regexp"
	"testing"

	"github.com/go-mysql-org/go-mysql/client"
	"github.com/google/go-cmp/cmp"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// typeSteps writes and reads two values of each type, with full and then with minimal row images.
func typeSteps() []step {
	const point = "x'000000000101000000000000000000f03f0000000000000040'"
	statements := []string{"SET sql_mode = '', time_zone = '+00:00'", "CREATE DATABASE d"}
	for _, c := range [][3]string{
		{"TINYINT", "-128", "127"},
		{"SMALLINT UNSIGNED", "0", "65535"},
		{"BIGINT UNSIGNED", "5", "'18446744073709551615'"},
		{"FLOAT", "0", "'1.5'"},
		{"DOUBLE", "0", "'0.1'"},
		{"DECIMAL(10,2)", "'12.50'", "'-0.01'"},
		{"DECIMAL(30,12)", "'1000000002.500000000001'", "'-1.000000000000'"},
		{"BIT(12)", "x'0000'", "x'0abc'"},
		{"ENUM('new','paid')", "''", "'paid'"},
		{"SET('a','b')", "'b'", "'a,b'"},
		{"YEAR", "1901", "2024"},
		{"DATE", "'0000-00-00'", "'1969-12-31'"},
		{"TIME(6)", "'10:11:12.000001'", "'-00:00:01.5'"},
		{"DATETIME(3)", "'0000-00-00 00:00:00'", "'2024-03-10 23:01:02.5'"},
		{"TIMESTAMP(3)", "'0000-00-00 00:00:00'", "'2024-01-01 10:00:00.123'"},
		{"VARBINARY(8)", "''", "x'00ff'"},
		{"BINARY(4)", "'ab'", "'abcd'"},
		{"JSON", "'null'", `'{"b": null, "aa": [-1, "x"]}'`},
		{"POINT", "NULL", point},
		{"VECTOR(2)", "NULL", "x'0000803f00000040'"},
	} {
		statements = append(statements,
			"CREATE TABLE d.t (id INT PRIMARY KEY, v "+c[0]+")", "SET binlog_row_image = 'FULL'",
			fmt.Sprintf("INSERT INTO d.t VALUES (1, %s), (2, %s)", c[1], c[2]), "SELECT * FROM d.t",
			"SET binlog_row_image = 'MINIMAL'", "UPDATE d.t SET v = "+c[2]+" WHERE id = 1", "DELETE FROM d.t WHERE id = 2", "DROP TABLE d.t")
	}
	var steps []step
	for _, statement := range statements {
		steps = append(steps, step{session: "a", statement: statement})
	}
	return append(steps, step{session: "after", statement: "0"})
}

func TestTypes_MatchRealServer(t *testing.T) {
	tier.Slow(t)
	server := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	server.Exec(t, "RESET BINARY LOGS AND GTIDS")
	resultsAndRows := func(connect func() *client.Conn) []string {
		outcomes := play(t, connect, typeSteps())
		last := len(outcomes) - 1
		rows := regexp.MustCompile(`\w+RowsEventV2 .*`).FindAllString(outcomes[last], -1)
		if len(rows) == 0 {
			t.Fatalf("the dump has no row events: %s", outcomes[last])
		}
		return append(outcomes[:last], rows...)
	}
	want := resultsAndRows(func() *client.Conn {
		c, err := client.Connect(server.Addr(), server.User, server.Password, "")
		check(t, err)
		return c
	})
	if diff := cmp.Diff(want, resultsAndRows(startRig(t, Options{Flavor: event.MySQL, GTIDs: true}).connect)); diff != "" {
		t.Errorf("-real +simulated:\n%s", diff)
	}
}
