package incremental

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/dlclark/regexp2/v2"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/schema"
)

// signalFixture is a stream that captures the tables shop.NAME.
type signalFixture struct {
	*Stream
	logs     *observer.ObservedLogs
	reported []error
}

func newSignalFixture(ctx context.Context, t *testing.T, names ...string) *signalFixture {
	t.Helper()
	var tables []*schema.Table
	for _, name := range names {
		tables = append(tables, &schema.Table{ID: schema.ID{Database: "shop", Name: name}})
	}
	core, logs := observer.New(zap.InfoLevel)
	f := &signalFixture{logs: logs}
	f.Stream = newStream(ctx, &worldSource{}, options{
		Capture: func(schema.ID) bool { return true }, Known: func() []*schema.Table { return tables },
		OnError: func(err error) { f.reported = append(f.reported, err) }, PatternTime: 20 * time.Millisecond,
	}, NewInbox(), &worldReader{}, event.State{}, zap.New(core))
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func numberedNames(format string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf(format, i))
	}
	return names
}

// signalData returns the data of a signal that names tables. An execute-snapshot signal is blocking,
// so that it needs no watermarks.
func signalData(kind string, patterns, conditionPatterns []string) string {
	fields := map[string]any{"data-collections": patterns}
	if kind == "execute-snapshot" {
		var conditions []map[string]string
		for i, pattern := range conditionPatterns {
			conditions = append(conditions, map[string]string{"data-collection": pattern, "filter": strconv.Itoa(i)})
		}
		fields["type"], fields["additional-conditions"] = "blocking", conditions
	}
	data, _ := json.Marshal(fields)
	return string(data)
}

func parseSignal(t *testing.T, kind string, patterns, conditionPatterns []string) signal.Signal {
	t.Helper()
	s, err := signal.Parse("a", kind, signalData(kind, patterns, conditionPatterns))
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// slowPatterns need minutes for the tables of slowNames, although no match times out.
var slowPatterns, slowNames = numberedNames("(?=s)(.+)+X%d", 200), numberedNames("orders_%04d", 400)

// A signal that failed the connector would do so again after each restart.
func TestSignal_SlowPatternsAreSkipped(t *testing.T) {
	defer regexp2.StopTimeoutClock()
	f := func(names []string, s signal.Signal) {
		t.Helper()
		e := newSignalFixture(t.Context(), t, names...)
		for _, name := range names {
			e.signals.Tables = append(e.signals.Tables, &event.Incremental{ID: schema.ID{Database: "shop", Name: name}})
		}
		var err error
		e.handleRequest(Request{Signal: s, Next: 7, onError: func(cause error) { err = cause }})
		if !errors.Is(err, ErrNotCaptured) || !strings.Contains(err.Error(), "time limit") || e.logs.Len() != 1 || len(e.reported) != 1 {
			t.Errorf("got %v, %d log entries and the reports %v", err, e.logs.Len(), e.reported)
		}
		if e.signals.Offset != 7 || len(e.signals.Blocking) > 0 || len(e.signals.Tables) != len(names) {
			t.Errorf("got the offset %d, %d blocking and %d incremental snapshots", e.signals.Offset, len(e.signals.Blocking), len(e.signals.Tables))
		}
	}
	f(slowNames, parseSignal(t, "execute-snapshot", slowPatterns, nil))
	f(slowNames, parseSignal(t, "execute-snapshot", numberedNames("shop.orders_%04d", len(slowNames)), slowPatterns))
	f(slowNames, parseSignal(t, "stop-snapshot", append([]string{"shop.orders_0001"}, slowPatterns...), nil))
}

func TestSignal_MatchTimeoutIsSkipped(t *testing.T) {
	t.Parallel()
	defer regexp2.StopTimeoutClock()
	e := newSignalFixture(t.Context(), t, strings.Repeat("t", 64))
	err := e.applySignal(parseSignal(t, "execute-snapshot", []string{"(?!x)(.+.?)+!"}, nil))
	if err == nil || !strings.Contains(err.Error(), "time limit of 1s") || e.logs.Len() != 1 {
		t.Errorf("got %v and %d log entries", err, e.logs.Len())
	}
}

// The signals of one transaction share the limit, which does not apply to plain names.
func TestSignal_TransactionHasOneLimit(t *testing.T) {
	defer regexp2.StopTimeoutClock()
	e := newSignalFixture(t.Context(), t, slowNames...)
	for _, patterns := range [][]string{slowPatterns, {"shop.*1"}, {`shop\.orders_0002`}} {
		e.signalRows = append(e.signalRows, rowSignal{patterns[0], "execute-snapshot", signalData("execute-snapshot", patterns, nil)})
	}
	item, err := e.handleItem(event.Commit{})
	if err != nil {
		t.Fatal(err)
	}
	if got := item.(event.Commit).Signals.Blocking; len(got) != 1 || got[0].Signal != `shop\.orders_0002` || len(e.reported) != 2 {
		t.Errorf("got the snapshots %v and the reports %v", got, e.reported)
	}
}

// A signal that a restart interrupts must be neither applied nor marked as processed.
func TestSignal_EndOfStreamStopsMatching(t *testing.T) {
	defer regexp2.StopTimeoutClock()
	start := func() *signalFixture {
		ctx, cancel := context.WithCancel(t.Context())
		t.Cleanup(cancel)
		e := newSignalFixture(ctx, t, slowNames...)
		e.cfg.PatternTime, e.cfg.Capture = time.Hour, func(schema.ID) bool { cancel(); return true }
		return e
	}
	e, dropped := start(), false
	e.handleRequest(Request{Signal: parseSignal(t, "execute-snapshot", slowPatterns, nil), Next: 7, onDropped: func() { dropped = true }})
	e.handleRequest(Request{Signal: signal.Signal{Action: signal.Log{}}, Next: 8})
	if !dropped || e.settled != e.signals || e.logs.Len() > 0 {
		t.Errorf("dropped: %v, state: %+v, log: %v", dropped, e.signals, e.logs.All())
	}
	e = start()
	e.signalRows = []rowSignal{{"a", "execute-snapshot", signalData("execute-snapshot", slowPatterns, nil)}}
	if item, err := e.handleItem(event.Commit{}); item != nil || !errors.Is(err, context.Canceled) {
		t.Errorf("the transaction ended with %v, %v", item, err)
	}
}

// A thousand ordinary patterns match 10,000 tables, with a fifth of a CPU.
func TestSignal_FastMatchesHaveNoLimit(t *testing.T) {
	var e Stream
	for range 10_000 {
		for range 1000 {
			e.chargeMatch(time.Microsecond)
		}
		e.chargeMatch(4 * time.Millisecond)
	}
	if e.patternTime > maxPatternTime {
		t.Errorf("counted %v", e.patternTime)
	}
}

func TestSignal_ManyPlainNames(t *testing.T) {
	names := append(numberedNames("t%04d", 2000), "Ärger", "ärger", "a.b")
	patterns := append(numberedNames("SHOP.t%04d", 2000), `shop\.ÄRGER`, "shop.t0001", "shop.missing")
	e := newSignalFixture(t.Context(), t, names...)
	err := e.applySignal(parseSignal(t, "execute-snapshot", patterns, []string{"shop.t0001", "shop.t0002", "shop.t0001"}))
	if err == nil || !strings.HasSuffix(err.Error(), "not captured: shop.missing") {
		t.Fatalf("got %v", err)
	}
	if got := e.signals.Blocking[0].Tables; len(got) != 2003 || got[0].Select != "" || got[1].Select != "0" || got[2].Select != "1" {
		t.Errorf("got %d tables, starting with %v", len(got), got[:3])
	}
}

func TestFoldCase_CoversEveryCaseOfLetter(t *testing.T) {
	for r := range rune(0x20000) { // the higher planes have no cases
		for _, other := range []rune{unicode.SimpleFold(r), unicode.ToUpper(r), unicode.ToLower(r)} {
			if other != r && foldCase(string(r)) != foldCase(string(other)) {
				t.Errorf("%U and %U differ", r, other)
			}
		}
	}
}

func TestLogSignal_Truncated(t *testing.T) {
	logged := func(id, message string) observer.LoggedEntry {
		t.Helper()
		e := newSignalFixture(t.Context(), t)
		e.cursor.lastCommit.Position = event.Position{File: "binlog.000001", Offset: 4}
		if err := e.applySignal(signal.Signal{ID: id, Action: signal.Log{Message: message}}); err != nil {
			t.Fatal(err)
		}
		return e.logs.All()[0]
	}
	if got := logged("a", "at {}").Message; !strings.HasPrefix(got, "at ") || !strings.Contains(got, "binlog.000001") || strings.Contains(got, "truncated") {
		t.Errorf("logged %q", got)
	}
	for _, long := range []string{strings.Repeat("€", 300_000), strings.Repeat("{}", 2000)} {
		entry := logged(long, long)
		id, _ := entry.ContextMap()["signal"].(string)
		if got := entry.Message; len(got) > 4200 || len(id) > 4200 || !utf8.ValidString(got) || !strings.HasSuffix(got, "(truncated)") {
			t.Errorf("logged a message of %d bytes and an id of %d", len(got), len(id))
		}
	}
}
