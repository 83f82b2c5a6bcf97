package verifytest

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify"
)

// The subtests are sequential, because cdcd init would choose the same ports for both.
func TestInit_ExactValues(t *testing.T) {
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(version), func(t *testing.T) { testInit(t, version) })
	}
}

func initTables(version mysqltest.Version, flavor mysqltest.Flavor) []typedTable {
	keys := append(keyTypes(flavor), []typedColumn{
		{"DATE", "", "0|'2024-00-10'|'2024-02-31'|'0000-01-01'"},
		{"DATETIME(6)", "", "0|'0000-01-01'|'1582-10-10'|'2024-02-31 08:09:09.000010'"},
		{"TIMESTAMP(2)", "", "0|'2024-01-01'"},
		{"BIT(9)", "", "1|256"},
	}...)
	values := append(valueTypes(version, flavor), []typedColumn{
		{"DOUBLE(8,2)", "", "1.14|-1.36|0"},
		{"DOUBLE(60,30)", "", "0.1|1e-30|1.2345678901234567e-14|1e29"},
		{"VARCHAR(9) DEFAULT 'new'", "", "NULL|'new'"},
		{"DATETIME NOT NULL DEFAULT '2020-01-01'", "", "0|'2020-01-01'"},
	}...)
	return []typedTable{{"loaded", values, false}, {"keys1", keys[:15], true}, {"keys2", keys[15:], true}, {"created", values, false}}
}

func testInit(t *testing.T, version mysqltest.Version) {
	t.Helper()
	f := newFixture(t, setup{server: mysqltest.Start(t, version, mysqltest.FullMetadata())})
	tables := initTables(version, f.server.Flavor)
	for _, table := range tables[:3] {
		f.exec(table.create())
		table.fill(f, 1000)
	}
	name := f.runInit()
	if out, err := f.Command("check", "--connect", filepath.Join(f.Dir, "connectors.d")); err != nil || !strings.HasPrefix(out, name+": runs\n") {
		t.Errorf("cdcd check: %v\n%s", err, out)
	}
	f.Start()
	for _, table := range tables[:3] {
		f.compareWithSelect(f.topic(name, table.name), table, "r")
	}
	f.exec(tables[3].create()) // types such as BOOL and REAL exist only in DDL
	tables[3].fill(f, 1000)
	for _, table := range tables {
		f.exec(permissiveSQL, "UPDATE "+table.name+" SET v = 7")
		f.compareWithSelect(f.topic(name, table.name), table, "u")
	}
	for table, want := range map[string]string{"loaded": "compact", "created": "compact"} {
		if got := f.cleanupPolicy(f.topic(name, table)); got != want {
			t.Errorf("the topic of %s has cleanup.policy=%s, want %s", table, got, want)
		}
	}

	for _, table := range tables {
		table.damage(f, 1000)
	}
	f.verify("--repair", "--yes")
	f.verify().want(verify.ExitEqual)
	for _, table := range tables {
		f.compareWithSelect(f.topic(name, table.name), table, "")
	}
	f.wantOldRows(f.topic(name, "created"), tables[3], true)
}

// runInit replaces the daemon's configuration with that of cdcd init, and returns the connector's name.
func (f *fixture) runInit() string {
	f.t.Helper()
	f.exec("CREATE USER cdcd IDENTIFIED BY 'p@ss ${x'", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd")
	check(f.t, os.Remove(filepath.Join(f.Dir, "cdcd.yaml")))
	program, err := daemontest.Binary()
	check(f.t, err)
	name := fmt.Sprint("init", shared.serverIDs.Add(1))
	out, err := exec.CommandContext(f.t.Context(), program, "init", name, "--dir", f.Dir, "--kafka", f.kafka.Bootstrap(),
		"--mysql", "mysql://cdcd:p%40ss%20%24%7Bx@"+f.server.Addr()+"/"+f.db).CombinedOutput()
	if err != nil || bytes.Contains(out, []byte("warning")) {
		f.t.Fatalf("cdcd init: %v\n%s", err, out)
	}
	f.names = append(f.names, name)
	return name
}

func (f *fixture) cleanupPolicy(topic string) string {
	f.t.Helper()
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: topic, ConfigNames: []string{"cleanup.policy"}}}
	resp, err := req.RequestWith(f.t.Context(), f.client())
	check(f.t, err)
	return *resp.Resources[0].Configs[0].Value
}

// compactRecords returns the last row of each key, and the number of records with the operation.
func compactRecords(t *testing.T, records []kafkatest.Record, op string) (rows map[string]map[string]any, count int) {
	t.Helper()
	rows = map[string]map[string]any{}
	for _, r := range records {
		var change struct {
			After map[string]any
			Op    string
		}
		delete(rows, string(r.Key))
		if r.Value != nil {
			decoder := json.NewDecoder(bytes.NewReader(r.Value))
			decoder.UseNumber()
			check(t, decoder.Decode(&change))
			rows[string(r.Key)] = change.After
			if op == "" || change.Op == op {
				count++
			}
		}
	}
	return rows, count
}

// compareWithSelect waits until each row has a record with the operation. It then requires one key for
// each row, with the values of SELECT.
func (f *fixture) compareWithSelect(topic string, table typedTable, op string) {
	f.t.Helper()
	conn, err := f.server.DB(f.t).Conn(f.t.Context())
	check(f.t, err)
	defer conn.Close()
	stored, err := mysqltest.Ask(f.t.Context(), conn, permissiveSQL, "SELECT id"+table.joinColumns(selectExactly)+" FROM "+f.db+"."+table.name)
	check(f.t, err)
	var byKey map[string]map[string]any
	f.Until(time.Minute, "the records in "+topic, func() bool {
		records, _ := f.kafka.Read(f.t.Context(), topic) // the topic may not exist yet
		var count int
		byKey, count = compactRecords(f.t, records, op)
		return count >= len(stored)
	})
	if len(byKey) != len(stored) {
		f.t.Errorf("%s has %d keys for %d rows", topic, len(byKey), len(stored))
	}
	byID := map[any]map[string]any{}
	for _, row := range byKey {
		byID[row["id"]] = row
	}
	for _, row := range stored {
		for i, c := range table.columns {
			got, ok := byID[json.Number(row[0].String)][fmt.Sprint("c", i)]
			if want := row[i+1]; !ok || (got != nil) != want.Valid || (want.Valid && !isSelected(c, got, want.String)) {
				f.t.Fatalf("%s, op %q, id %s, %s: got %.200v, want %.200q", topic, op, row[0].String, c.definition, got, want.String)
			}
		}
	}
}

// selectExactly returns an expression that neither the server nor the driver rounds or reformats.
func selectExactly(i int, c typedColumn) string {
	format := "CONCAT(c%d)"
	switch c.typeName() {
	case "FLOAT":
		format = "CONCAT(c%d + 0e0)"
	case "BIT", "YEAR", "INT":
		format = "CONCAT(c%d + 0)"
	case "POINT", "GEOMETRY", "VECTOR", "JSON":
		format = "c%d"
	}
	return fmt.Sprintf(format, i)
}

func (c typedColumn) typeName() string { return regexp.MustCompile(`^\w+`).FindString(c.definition) }

// isSelected reports whether a JSON value equals a result of selectExactly.
func isSelected(c typedColumn, got any, want string) bool {
	parse := func(v any, bits int) float64 {
		f, err := strconv.ParseFloat(fmt.Sprint(v), bits)
		if err != nil {
			return math.NaN()
		}
		return f
	}
	switch name := c.typeName(); name {
	case "FLOAT", "DOUBLE", "REAL":
		if name == "FLOAT" && c.definition != "FLOAT(30)" {
			return parse(got, 32) == parse(want, 64)
		}
		return parse(got, 64) == parse(want, 64)
	case "DATETIME", "TIMESTAMP", "TIME":
		if want = strings.Replace(want, " ", "T", 1); strings.Contains(want, ".") {
			want = strings.TrimSuffix(strings.TrimRight(want, "0"), ".")
		}
		return got == want+map[string]string{"TIMESTAMP": "Z"}[name]
	case "BINARY", "VARBINARY", "TINYBLOB", "MEDIUMBLOB":
		return got == base64.StdEncoding.EncodeToString([]byte(want))
	case "POINT", "GEOMETRY":
		fields, srid := got.(map[string]any), binary.LittleEndian.Uint32([]byte(want))
		return fields["wkb"] == base64.StdEncoding.EncodeToString([]byte(want[4:])) && ((srid == 0 && fields["srid"] == nil) || parse(fields["srid"], 64) == float64(srid))
	case "VECTOR":
		var stored []byte
		for _, item := range got.([]any) {
			stored = binary.LittleEndian.AppendUint32(stored, math.Float32bits(float32(parse(item, 32))))
		}
		return string(stored) == want
	}
	if c.definition == "BIT(1)" {
		return got == (want == "1")
	}
	return fmt.Sprint(got) == want
}
