// Package golden reads the recorded cases in testdata/golden and testdata/parity, and compares
// records with them. A case consists of SQL, a connector configuration, the server's binlog and
// the records that Debezium wrote. testdata/golden/README.md explains how the cases were
// recorded and which fields are not deterministic.
package golden

import (
	"bufio"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Case is a test case recorded with Debezium: a connector configuration, SQL scripts, and the
// records that Debezium wrote.
type Case struct {
	Name   string
	Dir    string
	Config map[string]string // the connector's properties
	// BinlogFile and Start are the binlog position at which the case's script run.sql begins.
	// With snapshot.mode=no_data, the recorded events start there.
	BinlogFile string
	Start      uint64
	Records    []Record // sorted by topic, partition and offset
	Schemas    []Schema // in registration order; see [Case.Readable]
}

// Record is one record of a topic. Key and Value are nil for a Kafka null.
type Record struct {
	Topic     string   `json:"topic"`
	Partition int32    `json:"partition"`
	Headers   []Header `json:"headers"`
	Key       *string  `json:"key"`
	Value     *string  `json:"value"`
}

// UnmarshalJSON reads a line of events.jsonl. A binary key or value is stored in hexadecimal,
// as key_hex or value_hex.
func (r *Record) UnmarshalJSON(b []byte) error {
	type plain Record
	line := struct {
		*plain
		KeyHex   *string `json:"key_hex"`
		ValueHex *string `json:"value_hex"`
	}{plain: (*plain)(r)}
	if err := json.Unmarshal(b, &line); err != nil {
		return err
	}
	for from, into := range map[*string]**string{line.KeyHex: &r.Key, line.ValueHex: &r.Value} {
		if from == nil {
			continue
		}
		raw, err := hex.DecodeString(*from)
		if err != nil {
			return err
		}
		*into = new(string(raw))
	}
	return nil
}

// Header is one header of a record; a null value is nil.
type Header struct {
	Name  string
	Value *string
}

// UnmarshalJSON reads a name and value pair from events.jsonl. A binary value is stored in
// hexadecimal.
func (h *Header) UnmarshalJSON(b []byte) error {
	if err := json.Unmarshal(b, &[]any{&h.Name, &h.Value}); err != nil || h.Value == nil {
		return err
	}
	if digits, ok := strings.CutPrefix(*h.Value, "hex:"); ok {
		raw, err := hex.DecodeString(digits)
		h.Value = new(string(raw))
		return err
	}
	return nil
}

// MarshalJSON writes the header as a name and value pair.
func (h Header) MarshalJSON() ([]byte, error) { return json.Marshal([]any{h.Name, h.Value}) }

// globTestdata matches a pattern in the module's testdata directory. It finds the module from the
// working directory, because a binary built with -trimpath contains no source paths.
func globTestdata(pattern ...string) ([]string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return filepath.Glob(filepath.Join(dir, "testdata", filepath.Join(pattern...)))
		}
	}
	return nil, errors.New("cannot find testdata: the working directory is outside the module")
}

// The locations of a test case's Kafka records and binlog files, relative to the case's
// directory.
const (
	eventsFile = "events.jsonl"
	binlogDir  = "binlog"
)

// Names returns the names of the cases in testdata/golden.
func Names() ([]string, error) { return listCases("golden", eventsFile) }

// All returns the names of the cases in testdata/golden and testdata/parity that include a
// recorded binlog.
func All() ([]string, error) { return listCases("*", binlogDir) }

// Copied returns the names of the cases in testdata/parity that take a snapshot of table data.
// They need a running database server, because no binlog contains the snapshot rows.
func Copied() ([]string, error) {
	kept, err := listCases("parity", eventsFile)
	if err != nil {
		return nil, err
	}
	replayed, err := listCases("parity", binlogDir)
	return slices.DeleteFunc(kept, func(name string) bool { return slices.Contains(replayed, name) }), err
}

// listCases returns the names of the test cases that match testdata/<dir>/*/<file>.
func listCases(dir, file string) ([]string, error) {
	files, err := globTestdata(dir, "*", file)
	var names []string
	for _, file := range files {
		names = append(names, filepath.Base(filepath.Dir(file)))
	}
	return names, err
}

// Load reads the recorded test case with the given name from testdata.
func Load(name string) (*Case, error) {
	found, err := globTestdata("*", name, eventsFile)
	if err != nil {
		return nil, err
	}
	if len(found) != 1 {
		return nil, fmt.Errorf("%d recorded cases have the name %s", len(found), name)
	}
	c := &Case{Name: name, Dir: filepath.Dir(found[0])}
	if err := c.readJSON("connector.json", &c.Config); err != nil {
		return nil, err
	}
	for property, value := range defaultProperties(name) {
		c.Config[property] = cmp.Or(c.Config[property], value)
	}
	var notes notes
	if err := c.readJSON("notes.json", &notes); err != nil && !os.IsNotExist(err) {
		return nil, err
	}
	if len(notes.PosRun) == 2 {
		start, err := strconv.ParseUint(notes.PosRun[1], 10, 64)
		if err != nil {
			return nil, fmt.Errorf("%s: pos_run: %w", name, err)
		}
		c.BinlogFile, c.Start = notes.PosRun[0], start
	}
	if err := c.readSchemas(); err != nil {
		return nil, err
	}
	return c, c.readRecords()
}

// notes holds the contents of a case's notes.json.
type notes struct {
	PosRun []string `json:"pos_run"` // binlog file and offset at which run.sql starts to execute
}

// defaultProperties returns defaults for the connection properties. A case may omit them,
// because "make parity" sets them at run time.
func defaultProperties(name string) map[string]string {
	return map[string]string{
		"database.hostname": "127.0.0.1", "database.port": "3306", "database.user": "root", "database.password": "",
		"database.server.id": "1", "schema.history.internal.kafka.bootstrap.servers": "127.0.0.1:9092",
		"schema.history.internal.kafka.topic": HistoryTopic(name),
	}
}

// HistoryTopic returns the name of Debezium's schema history topic for a case in
// testdata/parity.
func HistoryTopic(name string) string { return "history_" + name }

func (c *Case) readJSON(file string, into any) error {
	text, err := os.ReadFile(filepath.Join(c.Dir, file))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s/%s: %w", c.Name, file, err)
	}
	return nil
}

func (c *Case) readRecords() error {
	f, err := os.Open(filepath.Join(c.Dir, eventsFile))
	if err != nil {
		return err
	}
	defer f.Close()
	lines := bufio.NewScanner(f)
	lines.Buffer(nil, 64<<20)
	for lines.Scan() {
		var r Record
		if err := json.Unmarshal(lines.Bytes(), &r); err != nil {
			return fmt.Errorf("%s/%s: %w", c.Name, eventsFile, err)
		}
		if r, err = c.Readable(r); err != nil {
			return fmt.Errorf("%s/%s: %w", c.Name, eventsFile, err)
		}
		r.applyCorrections()
		c.Records = append(c.Records, r)
	}
	return lines.Err()
}

// IsMariaDB reports whether the case was recorded on MariaDB.
func (c *Case) IsMariaDB() bool { return IsMariaDB(c.Config) }

// IsMariaDB reports whether the properties configure a MariaDB connector.
func IsMariaDB(props map[string]string) bool {
	return strings.Contains(props["connector.class"], "MariaDb")
}

// Copies reports whether a connector with these properties snapshots rows, at its first start
// or on a signal. Those rows are not in the binlog, so reproducing them needs a server.
func Copies(props map[string]string) bool {
	if Signalled(props) {
		return true
	}
	switch props["snapshot.mode"] {
	case "no_data", "recovery":
		return false
	case "configuration_based":
		return props["snapshot.mode.configuration.based.snapshot.data"] == "true"
	}
	return true
}

// Streams reports whether a connector with these properties reads the binlog.
func Streams(props map[string]string) bool {
	switch props["snapshot.mode"] {
	case "initial_only":
		return false
	case "configuration_based":
		return props["snapshot.mode.configuration.based.start.stream"] == "true"
	}
	return true
}

// Signalled reports whether a connector with these properties accepts signals.
func Signalled(props map[string]string) bool {
	return props["signal.data.collection"] != "" || props["signal.kafka.topic"] != ""
}

// Unordered reports whether the order of snapshot rows depends on timing, because the snapshot
// uses several connections or runs during streaming.
func Unordered(props map[string]string) bool {
	return Signalled(props) || cmp.Or(props["snapshot.max.threads"], "1") != "1"
}

// SQL returns the contents of one of the case's scripts, setup.sql or run.sql.
func (c *Case) SQL(file string) (string, error) {
	text, err := os.ReadFile(filepath.Join(c.Dir, file))
	return string(text), err
}

// Binlogs returns the paths of the recorded binlog files from BinlogFile on.
func (c *Case) Binlogs() ([]string, error) {
	paths, err := filepath.Glob(filepath.Join(c.Dir, binlogDir, "*"))
	if err != nil {
		return nil, err
	}
	for len(paths) > 0 && filepath.Base(paths[0]) < c.BinlogFile {
		paths = paths[1:]
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%s: no binlog file %s", c.Name, c.BinlogFile)
	}
	return paths, nil
}

// Transactions returns the records of the transaction topic.
func (c *Case) Transactions() []Record { return c.Topic(c.Config["topic.prefix"] + ".transaction") }

// Notifications returns the records of the notification topic.
func (c *Case) Notifications() []Record { return c.Topic(c.Config["notification.sink.topic.name"]) }

// Topic returns the records of one topic.
func (c *Case) Topic(name string) []Record {
	var out []Record
	for _, r := range c.Records {
		if r.Topic == name {
			out = append(out, r)
		}
	}
	return out
}

// Happened filters out the records of rolled-back changes. Recordings contain such records
// because Debezium publishes the rows of a transaction that ends in XA ROLLBACK.
func (c *Case) Happened(records []Record) []Record {
	return slices.DeleteFunc(records, func(r Record) bool {
		return strings.HasSuffix(c.Name, "txmeta") && r.Value != nil && strings.Contains(*r.Value, `"v":"xarb"`)
	})
}

// Data returns the records of the data topics, <prefix>.<database>.<table>. A case in
// testdata/parity may rename its topics, so for such a case Data returns all except the schema
// change, history, transaction and notification records.
func (c *Case) Data() []Record {
	prefix := c.Config["topic.prefix"]
	others := []string{prefix, prefix + ".transaction", c.Config["schema.history.internal.kafka.topic"], c.Config["notification.sink.topic.name"]}
	kept := filepath.Base(filepath.Dir(c.Dir)) == "parity"
	var out []Record
	for _, r := range c.Records {
		inner, isOurs := strings.CutPrefix(r.Topic, prefix+".")
		if (kept && !slices.Contains(others, r.Topic)) || (isOurs && strings.Contains(inner, ".")) {
			out = append(out, r)
		}
	}
	return out
}
