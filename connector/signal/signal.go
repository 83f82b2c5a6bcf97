package signal

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
)

// Signal is a parsed command to a running connector.
type Signal struct {
	ID     string
	Action Action
}

// Action is the operation that a signal requests. The only implementations are Execute, Stop,
// Pause, Resume, Log, SetPosition and Window.
type Action interface{ isAction() }

// Execute requests a snapshot of tables.
type Execute struct {
	Blocking    bool
	Collections []Collection
	Conditions  []Condition // the first condition that matches a table applies
	Surrogate   string      // the column to order rows by; "" for the table's key
}

// Collection names captured tables by a regular expression.
type Collection struct {
	*java.Matcher
	Text string // the original pattern
}

// Condition selects the rows to snapshot. Filter is a predicate or, for a blocking snapshot, a
// complete SELECT. It may contain row values, so it is never logged.
type Condition struct {
	Collection
	Filter string
}

// Stop cancels the incremental snapshots of the named tables, or of all tables if none is
// named.
type Stop struct{ Collections []Collection }

// Pause pauses incremental snapshots.
type Pause struct{}

// Resume resumes paused incremental snapshots.
type Resume struct{}

// Log writes Message to the log, replacing "{}" with the current position.
type Log struct{ Message string }

// SetPosition sets the connector's binlog position to a file and offset, or to a GTID set.
type SetPosition struct {
	File   string
	Offset uint64
	GTIDs  string
}

// Window is a snapshot-window-open or snapshot-window-close signal: a watermark that a
// connector writes around the query for an incremental snapshot chunk.
type Window struct{ Open bool }

func (Execute) isAction()     {}
func (Stop) isAction()        {}
func (Pause) isAction()       {}
func (Resume) isAction()      {}
func (Log) isAction()         {}
func (SetPosition) isAction() {}
func (Window) isAction()      {}

var (
	// ErrUnknown means that a signal's type is unknown.
	ErrUnknown = problem.New("signal.invalid", "unknown signal type")
	// ErrMalformed means that a signal's data is invalid for its type.
	ErrMalformed = problem.New("signal.invalid", "malformed signal data")
)

// Parse parses a signal. Errors wrap ErrUnknown or ErrMalformed and never quote data.
func Parse(id, kind, data string) (Signal, error) {
	parse, known := parsers[kind]
	if !known {
		return Signal{}, fmt.Errorf("%w: %.40q", ErrUnknown, kind)
	}
	var f fields
	if data = strings.TrimSpace(data); data != "" {
		if err := json.Unmarshal([]byte(data), &f); err != nil {
			return Signal{}, fmt.Errorf("%w: %s", ErrMalformed, describeTypeError(err, kind))
		}
	}
	a, err := parse(f)
	if err != nil {
		return Signal{}, fmt.Errorf("%w: %w", ErrMalformed, err)
	}
	return Signal{ID: id, Action: a}, nil
}

// describeTypeError describes a JSON decoding error without quoting the data.
func describeTypeError(err error, kind string) string {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok || e.Field == "" {
		return "expected a JSON object with the fields of " + kind
	}
	found, _, _ := strings.Cut(e.Value, " ") // drop the value that may follow the type name
	found = cmp.Or(map[string]string{"string": "a string", "array": "an array", "object": "an object", "bool": "a boolean"}[found], "a "+found)
	expected := map[reflect.Kind]string{
		reflect.String: "a string", reflect.Slice: "an array", reflect.Struct: "an object", reflect.Uint64: "a non-negative integer",
	}[e.Type.Kind()]
	return fmt.Sprintf("%q: got %s, expected %s", e.Field, found, expected)
}

// fields is the union of the data fields of all signal types.
type fields struct {
	Type        string      `json:"type"`
	Collections []string    `json:"data-collections"`
	Conditions  []condition `json:"additional-conditions"`
	Condition   string      `json:"additional-condition"` // replaced by Conditions in Debezium 2.4
	Surrogate   string      `json:"surrogate-key"`

	Message string `json:"message"`

	File   string  `json:"binlog_filename"`
	Offset *uint64 `json:"binlog_position"`
	GTIDs  string  `json:"gtid_set"`
}

type condition struct {
	Collection string `json:"data-collection"`
	Filter     string `json:"filter"`
}

var parsers = map[string]func(fields) (Action, error){
	"execute-snapshot":      fields.parseExecute,
	"stop-snapshot":         fields.parseStop,
	"pause-snapshot":        func(f fields) (Action, error) { return Pause{}, f.requireIncremental() },
	"resume-snapshot":       func(f fields) (Action, error) { return Resume{}, f.requireIncremental() },
	"log":                   func(f fields) (Action, error) { return Log{f.Message}, nil },
	"set-binlog-position":   fields.parseSetPosition,
	"snapshot-window-open":  func(fields) (Action, error) { return Window{Open: true}, nil },
	"snapshot-window-close": func(fields) (Action, error) { return Window{}, nil },
}

// requireIncremental returns an error unless the snapshot type is incremental.
func (f fields) requireIncremental() error {
	if f.Type == "" || strings.EqualFold(f.Type, "incremental") {
		return nil
	}
	return errors.New(`"type" must be INCREMENTAL`)
}

func (f fields) parseExecute() (Action, error) {
	e := Execute{Blocking: strings.EqualFold(f.Type, "blocking"), Surrogate: strings.TrimSpace(f.Surrogate)}
	if !e.Blocking && f.requireIncremental() != nil {
		return nil, errors.New(`"type" must be INCREMENTAL or BLOCKING`)
	}
	if len(f.Collections) == 0 {
		return nil, errors.New(`"data-collections" names no table; list tables in the form database.table`)
	}
	var err error
	var budget java.PatternBudget
	if e.Collections, err = parseCollections(&budget, f.Collections); err != nil {
		return nil, err
	}
	if f.Condition != "" {
		f.Conditions = append(f.Conditions, condition{".*", f.Condition})
	}
	for _, c := range f.Conditions {
		named, err := parseCollections(&budget, []string{c.Collection})
		if err != nil {
			return nil, err
		}
		if c.Filter == "" {
			return nil, errors.New(`an entry of "additional-conditions" has no "filter"; add a SQL condition, or remove the entry`)
		}
		e.Conditions = append(e.Conditions, Condition{named[0], c.Filter})
	}
	return e, nil
}

func (f fields) parseStop() (Action, error) {
	if err := f.requireIncremental(); err != nil {
		return nil, err
	}
	named, err := parseCollections(new(java.PatternBudget), f.Collections)
	return Stop{named}, err
}

func (f fields) parseSetPosition() (Action, error) {
	named := f.File != "" && f.Offset != nil
	switch {
	case named && f.GTIDs == "":
		return SetPosition{File: f.File, Offset: *f.Offset}, nil
	case f.GTIDs != "" && f.File == "" && f.Offset == nil:
		return SetPosition{GTIDs: f.GTIDs}, nil
	}
	return nil, errors.New(`expected either "binlog_filename" and "binlog_position", or "gtid_set"`)
}

// parseCollections compiles table patterns. Unlike in table.include.list, a comma does not
// separate patterns. Errors do not quote the patterns, which may contain arbitrary data.
func parseCollections(budget *java.PatternBudget, texts []string) ([]Collection, error) {
	var out []Collection
	for i, text := range texts {
		m, err := budget.ParseMatcher(strings.ReplaceAll(text, ",", `\,`))
		if limit := budget.Err(); limit != nil {
			return nil, fmt.Errorf("table pattern %d: %w", i+1, limit)
		}
		if err != nil {
			return nil, fmt.Errorf("table pattern %d is not a supported regular expression", i+1)
		}
		if m == nil {
			return nil, fmt.Errorf("table pattern %d is empty", i+1)
		}
		out = append(out, Collection{m, strings.TrimSpace(text)})
	}
	return out, nil
}

// Filter returns the condition for a table named "database.table", or "" if there is none.
func (e Execute) Filter(table string) string {
	for _, c := range e.Conditions {
		if c.Match(table) {
			return c.Filter
		}
	}
	return ""
}
