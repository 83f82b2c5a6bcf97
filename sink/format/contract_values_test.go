package format_test

import (
	"bytes"
	"testing"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
	"cdcd/sink/printer/protobuf"
)

// insertValue returns an insert into a table whose column c has the given definition.
func insertValue(t *testing.T, definition string, v event.Value) *event.Rows {
	t.Helper()
	r := orderRows(t, rowChange{after: []event.Value{integer(1), v}})
	r.Table = applyDDL(t, schema.New(), "CREATE TABLE t (id INT PRIMARY KEY, c "+definition+")")[0].Table
	return r
}

// publishValue returns a configuration with a contract for the table of insertValue.
func publishValue(t *testing.T, fieldType string) format.Config {
	t.Helper()
	return onlyContracts(t, plainConfig(), "{topic: o, table: d.t, key: [id], fields: [{name: id, type: int32}, {name: c, type: "+fieldType+"}]}")
}

func TestContract_LabelsWithoutTrailingSpaces(t *testing.T) {
	config := publishValue(t, "string")
	checkPublished(t, config, insertValue(t, "ENUM('a ') NOT NULL", event.Value{Kind: event.Enum, Num: 1}), "{id:1} Created null>{id:1,c:a}")
	checkPublished(t, config, insertValue(t, "SET('a ', ' b ') NOT NULL", event.Value{Kind: event.Set, Num: 3}), "{id:1} Created null>{id:1,c:a, b}")
}

func TestContract_ProtobufDateIsGregorian(t *testing.T) {
	config := publishValue(t, "date")
	config.ValuePrinter = protobuf.Converter{}
	b := appendRows(t, config, insertValue(t, "DATE NOT NULL", event.Value{Kind: event.Date, Num: event.Civil{Year: 1, Month: 2, Day: 3}.Pack()}))
	if !bytes.HasSuffix(b.Value(0), []byte{1 << 3, 1, 2 << 3, 2, 3 << 3, 3}) {
		t.Errorf("got %x for 0001-02-03", b.Value(0))
	}
}

func TestContract_InvalidValueNamesUsableFix(t *testing.T) {
	r := insertValue(t, "ENUM('a') NOT NULL", event.Value{Kind: event.Enum})
	for fieldType, want := range map[string]string{"string": "unknown label; set cdcd.dead.letter.topic", "string, optional: true": "set null_if_invalid"} {
		config := publishValue(t, fieldType)
		_, err := planOf(t, config, r.Table).Append(new(format.Batch), r.Again())
		checkError(t, err, want)
		config.DeadLetterTopic = "dead"
		if letter := appendRows(t, config, r.Again()).Value(0); bytes.Contains(letter, []byte("cdcd.dead.letter.topic")) {
			t.Errorf("the dead letter recommends dead letters: %s", letter)
		}
	}
}

// A snapshot can repair a rejected row, but cannot remove a stale key.
func TestContract_RejectedUpdateKeepsTombstone(t *testing.T) {
	config := onlyContracts(t, plainConfig(), orderContract+"where: flag")
	config.DeadLetterTopic = "dead"
	f := func(before, after []event.Value, want ...string) {
		t.Helper()
		checkPublished(t, config, orderRows(t, rowChange{before, after}), want...)
	}
	const first, second, tombstone = "letter o.v1 converter {id:1}", "letter o.v1 converter {id:2}", "{k:1} tombstone"
	f(order(1, "a", 7), order(2, "a", 1), first, tombstone, second)
	f(order(1, "a", 1), order(2, "a", 7), first, tombstone, second)
	f(order(1, "a", 7), order(1, "a", 0), first, tombstone)
	f(order(1, "a", 7), order(1, "a", 1), first)
	f(order(1, "a", 1), order(1, "a", 7), first)
	f(order(1, "a", 0), order(2, "a", 7), second) // the old key is private

	config = onlyContracts(t, config, `{topic: o.v1, table: d.t, key: [k], where: flag,
  fields: [{name: k, type: int64, from: id}, {name: c, type: string}, {name: flag, type: boolean}]}`)
	withNull := func(flag int64) []event.Value { return withValue(order(1, "", flag), 1, event.Value{Kind: event.Null}) }
	f(order(1, "a", 1), withNull(0), first, tombstone)
	f(withNull(0), nil, first)
}

func TestContract_NoSystemVersioningOnMySQL(t *testing.T) {
	const generated = " TIMESTAMP(6) AS (c) STORED NOT NULL"
	table := applyDDL(t, schema.New(), "CREATE TABLE t (id INT, c DATETIME NOT NULL, a"+generated+", b"+generated+", PRIMARY KEY (id, b))")[0].Table
	_, err := mustEncoder(t, publishValue(t, "timestamp")).Plan(table)
	checkError(t, err, contract.CodeKeyNotUnique)
}

func TestContract_DecimalStrings(t *testing.T) {
	config := onlyContracts(t, plainConfig(), `{topic: o, table: d.t, key: [id], decimals: string, where: c < 100,
  events: [{type: Refund, on: insert, when: after.c < 0}],
  fields: [{name: id, type: "decimal(11,1)"}, {name: c, type: "decimal(20,8)"}, {name: x, type: "decimal(5,2)", optional: true, from: [x, null]}]}`)
	insert := func(cents int64) *event.Rows {
		return insertValue(t, "DECIMAL(6,2) NOT NULL", event.Value{Kind: event.Decimal, Num: uint64(cents)})
	}
	checkPublished(t, config, insert(1990), "{id:1.0} Created null>{id:1.0,c:19.90000000,x:null}")
	checkPublished(t, config, insert(0), "{id:1.0} Created null>{id:1.0,c:0.00000000,x:null}")
	checkPublished(t, config, insert(-5), "{id:1.0} Refund null>{id:1.0,c:-0.05000000,x:null}")
	checkPublished(t, config, insert(10000))

	repair := orderRows(t, rowChange{before: []event.Value{integer(1), {Kind: event.Absent}}})
	repair.Table = insert(0).Table
	plan, err := mustEncoder(t, config).ContractDeletePlan(repair.Table, "o")
	if err != nil {
		t.Fatal(err)
	}
	var b format.Batch
	if _, err := plan.Append(&b, repair); err != nil {
		t.Fatal(err)
	}
	if !bytes.Contains(b.Value(0), []byte(`"previous":{"id":"1.0","c":"0.00000000","x":null}`)) {
		t.Errorf("the delete of a repair is %s", b.Value(0))
	}
}
