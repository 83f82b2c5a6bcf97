package formattest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
)

// valueCase is a column type, a field type, an SQL value, and the field's JSON. If want is empty,
// the streamed value is only compared with the snapshot's, which the server formats.
type valueCase struct{ column, field, value, want string }

func valueCases(server *mysqltest.Server) []valueCase {
	nines := strings.Repeat("9", 35)
	cases := []valueCase{
		{"BOOL", "boolean", "1", "true"},
		{"TINYINT(1)", "boolean", "2", "null"},
		{"TINYINT(1)", "int32", "-128", "-128"},
		{"TINYINT UNSIGNED", "int32", "255", "255"},
		{"SMALLINT", "float32", "-32768", "-32768.0"},
		{"MEDIUMINT ZEROFILL", "string", "42", `"42"`},
		{"INT UNSIGNED", "int64", "4294967295", "4294967295"},
		{"INT", "float64", "-7", "-7.0"},
		{"INT DEFAULT 7", "int32", "NULL", "null"},
		{"BIGINT", "decimal(21,2)", "-9223372036854775808", "-9223372036854775808.00"},
		{"BIGINT UNSIGNED", "decimal(20,0)", "18446744073709551615", "18446744073709551615"},
		{"BIGINT UNSIGNED", "string", "18446744073709551615", `"18446744073709551615"`},
		{"DECIMAL(5,2)", "decimal(30,4)", "-1.28", "-1.2800"},
		{"DECIMAL(5,0)", "decimal(7,2)", "0", "0.00"},
		{"DECIMAL(36,1)", "decimal(65,30)", "-" + nines + ".5", "-" + nines + ".5" + strings.Repeat("0", 29)},
		{"DECIMAL(18,0)", "int64", "-" + nines[:18], "-" + nines[:18]},
		{"DECIMAL(6,3) ZEROFILL", "string", "0.5", `"0.500"`},
		{"FLOAT", "float32", "1.2345678", "1.2345678"},
		{"FLOAT", "float64", "0.1", "0.10000000149011612"},
		{"FLOAT(9,2)", "float32", "12345.67", "12345.67"},
		{"DOUBLE", "float64", "0.30000000000000004", "0.30000000000000004"},
		{"DOUBLE(10,2)", "float64", "1.14", ""},
		{"BIT(1)", "boolean", "0", "false"},
		{"BIT(10)", "int32", "258", "258"},
		{"BIT(10)", "bytes", "258", `"AQI="`},
		{"BIT(64)", "decimal(20,0)", "~0", "18446744073709551615"},
		{"YEAR", "int32", "0", "0"},
		{"YEAR", "int32", "2155", "2155"},
		{"DATE", "date", "'0001-01-01'", "-719162"},
		{"DATE", "date", "'2026-00-10'", "null"},
		{"DATE", "date", "'2026-02-31'", "null"},
		{"DATE", "timestamp", "'1969-12-31'", "-86400000000"},
		{"DATETIME", "timestamp", "'1582-10-10'", "-12219724800000000"},
		{"DATETIME(6)", "timestamp", "'9999-12-31 23:59:59.999999'", "253402300799999999"},
		{"DATETIME", "timestamp", "0", "null"},
		{"TIMESTAMP(3) NULL", "timestamp", "'1970-01-01 05:30:01.5'", "1500000"},
		{"TIMESTAMP NULL", "timestamp", "0", "null"},
		{"TIME", "time", "'-838:59:59'", "-3020399000000"},
		{"TIME(2)", "time", "'-00:00:00.01'", "-10000"},
		{"CHAR(5) CHARSET latin1", "string", "'ä€ '", `"ä€"`},
		{"VARCHAR(5) CHARSET utf16", "string", "'ä '", `"ä "`},
		{"TEXT", "string", `'a"\n'`, `"a\"\n"`},
		{"BINARY(3)", "bytes", "x'01'", `"AQAA"`},
		{"VARBINARY(3)", "bytes", "x'0100'", `"AQA="`},
		{"BLOB", "bytes", "''", `""`},
		{`ENUM('a,b''c\\d"')`, "string", "1", `"a,b'c\\d\""`},
		{"ENUM('','a')", "string", "1", `""`},
		{"ENUM('','a')", "string", "'unknown'", "null"},
		{"ENUM('a?')", "string", "'unknown'", "null"},
		{"SET('a','b','c''d')", "string", "5", `"a,c'd"`},
		{"ENUM('a ')", "string", "1", `"a"`},
		{"ENUM('a ') CHARSET binary", "string", "1", `"a "`},
		{"POINT", "bytes", "POINT(0,2)", `"AAAAAAEBAAAAAAAAAAAAAAAAAAAAAAAAQA=="`},
		{"JSON", "json", `'{"a": [1, {}], "b": "x, y"}'`, `"{\"a\": [1, {}], \"b\": \"x, y\"}"`},
		{"JSON", "string", `'["\\u001f\\u007f\\b/\\\\😀",[],null]'`, ""},
		{"JSON", "json", "'[1e7,1e14,1e15,1.5e15,1234567890123456.5,123456789012345678e0,1e-4,1e-15,-1.2345678901234567e-15,1e-16,-1.5e300,5e-324,-0.0,0.1,18446744073709551615]'", ""},
	}
	if server.Flavor == mysqltest.MariaDB {
		return append(cases,
			valueCase{"UUID", "string", "'123e4567-e89b-12d3-a456-426614170000'", `"123e4567-e89b-12d3-a456-426614170000"`},
			valueCase{"TEXT COMPRESSED", "string", "REPEAT('a', 200)", ""},
			valueCase{"INET4", "string", "'10.1.0.0'", `"10.1.0.0"`},
			valueCase{"INET6", "string", "'2001:db8::'", `"2001:db8::"`})
	}
	return append(cases,
		valueCase{"VECTOR(1)", "bytes", "TO_VECTOR('[1]')", `"AACAPw=="`},
		valueCase{"JSON", "json", "JSON_ARRAY(1.50, -0.001, TIME'-100:02:03.04', DATE'9999-12-31', TIMESTAMP'9999-01-02 23:04:05', x'01', b'1')", ""},
		valueCase{"JSON", "json", "JSON_ARRAY(REPEAT(x'ff', 57), REPEAT(x'ff', 120))", ""})
}

// valueSession configures the session that inserts the values of the cases.
const valueSession = "SET NAMES utf8mb4, sql_mode = 'ALLOW_INVALID_DATES', time_zone = '+05:30'"

// joinValueCases returns lists in which a comma precedes each item.
func joinValueCases(cases []valueCase) (columns, fields, values string) {
	var lists [3]strings.Builder
	for i, c := range cases {
		fmt.Fprintf(&lists[0], ", c%d %s", i, c.column)
		fmt.Fprintf(&lists[1], ", {name: c%d, type: %q, optional: true, null_if_invalid: %t}", i, c.field, c.want == "null" && c.value != "NULL")
		lists[2].WriteString(", " + c.value)
	}
	return lists[0].String(), lists[1].String(), lists[2].String()
}

// awaitRecords returns the records of a topic once it has at least n.
func (r *rig) awaitRecords(t *testing.T, d *daemontest.Daemon, topic string, n int) (records []kafkatest.Record) {
	t.Helper()
	d.Until(time.Minute, fmt.Sprint(n, " records in ", topic), func() bool {
		records, _ = r.kafka.Read(t.Context(), topic)
		return len(records) >= n
	})
	return records
}

// contractValues checks that a snapshot and the binlog publish the stored value of every column
// type, beside a change topic. On MariaDB, the table is system-versioned.
func (r *rig) contractValues(t *testing.T, version mysqltest.Version) {
	t.Helper()
	r = &rig{kafka: r.kafka, mysql: mysqltest.Shared(t, version)}
	db, cases := r.mysql.Database(t), valueCases(r.mysql)
	columns, fields, values := joinValueCases(cases)
	session, options := "USE "+db+"; "+valueSession, ""
	if r.mysql.Flavor == mysqltest.MariaDB {
		options = " WITH SYSTEM VERSIONING"
	} else {
		session += ", binlog_row_value_options = PARTIAL_JSON"
	}
	insert := func(id int) string {
		return fmt.Sprintf(`INSERT INTO t VALUES (%d, 0, '{"a": 1, "b": "unchanged text"}'%s)`, id, values)
	}
	r.mysql.Exec(t, session, "CREATE TABLE t (id INT PRIMARY KEY, private INT, doc JSON"+columns+") CHARSET utf8mb4"+options, insert(1))
	topic := fmt.Sprint("values.", r.mysql.Port)
	props := r.connector(topic, db)
	props["snapshot.mode"], props["value.converter.decimal.format"], props["database.server.id"] = "initial", "NUMERIC", "7299"
	props["cdcd.contracts"] = fmt.Sprintf("{topic: %s.v1, table: %s.t, key: [id], fields: [{name: id, type: int32}, {name: doc, type: json, optional: true}%s]}", topic, db, fields)
	d := r.start(t, map[string]map[string]string{topic: props})
	r.awaitRecords(t, d, topic+".v1", 1)
	r.mysql.Exec(t, session, insert(2), "UPDATE t SET private = 1, doc = JSON_SET(doc, '$.a', 1)",
		"UPDATE t SET doc = JSON_SET(doc, '$.a', 2) WHERE id = 2", "DELETE FROM t WHERE id = 2")

	var events [4]struct {
		Type string
		Data map[string]json.RawMessage
	}
	records := r.awaitRecords(t, d, topic+".v1", len(events)+1)
	for i, want := range []string{"Snapshot", "Created", "Updated", "Deleted"} {
		if err := json.Unmarshal(records[i].Value, &events[i]); err != nil || events[i].Type != want {
			t.Fatalf("record %d is not %s: %v: %s", i, want, err, records[i].Value)
		}
	}
	mentions(t, string(events[2].Data["doc"]), `{\"a\": 2, \"b\": `)
	for i, c := range cases {
		field := func(event int) string { return string(events[event].Data[fmt.Sprint("c", i)]) }
		if field(0) != field(1) || field(0) != field(2) || (c.want != "" && field(0) != c.want) {
			t.Errorf("%+v\nsnapshot %s\n  insert %s\n  update %s", c, field(0), field(1), field(2))
		}
	}
	if r.mysql.Flavor != mysqltest.MariaDB { // the change topic keeps Debezium's format
		mentions(t, string(r.awaitRecords(t, d, topic+"."+db+".t", 2)[1].Value), `{\"a\":1,\"b\":`)
	}
}
