package format_test

import (
	"testing"

	"cdcd/event"
	"cdcd/schema"
)

func TestContract_WidenedColumns(t *testing.T) {
	config := onlyContracts(t, plainConfig(), `{topic: o, table: d.t, key: [id], fields: [{name: id, type: int32}, {name: n, type: "decimal(2,1)"}]}`)
	config.DeadLetterTopic = "dead"
	define := func(columns string) *schema.Table {
		return applyDDL(t, schema.New(), "CREATE TABLE t ("+columns+")")[0].Table
	}
	deletes := func(id int64, n event.Value, want ...string) {
		t.Helper()
		r := orderRows(t, rowChange{before: []event.Value{integer(id), n}})
		r.Table = define("id BIGINT PRIMARY KEY, n DECIMAL(5,1)")
		checkPublished(t, config, r, want...)
	}
	tenths := func(n int64) event.Value { return event.Value{Kind: event.Decimal, Num: uint64(n)} }
	deletes(-1<<31, tenths(-99), "{id:-2147483648} Deleted {id:-2147483648,n:nQ==}>null", "{id:-2147483648} tombstone")
	deletes(1<<31, tenths(0), "letter o converter {id:2147483648}") // a truncated key would delete another row
	deletes(1, tenths(100), "letter o converter {id:1}", "{id:1} tombstone")
	deletes(1, event.Value{Kind: event.Null}, "letter o converter {id:1}", "{id:1} tombstone")

	for _, columns := range []string{"id INT PRIMARY KEY, n DECIMAL(3,2)", "id CHAR(1) PRIMARY KEY, n DECIMAL(2,1)", "id INT, n DECIMAL(2,1)", "id INT PRIMARY KEY"} {
		_, err := mustEncoder(t, config).Plan(define(columns))
		checkError(t, err, "contract o")
	}
}
