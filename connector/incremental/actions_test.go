package incremental

import (
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/dlclark/regexp2/v2"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/schema"
)

// A signal that failed the connector would do so again after each restart.
func TestSignal_SlowPatternIsSkipped(t *testing.T) {
	t.Parallel()
	defer regexp2.StopTimeoutClock()
	s, err := signal.Parse("a", "execute-snapshot", `{"data-collections": ["(?!x)(.+.?)+!"]}`)
	if err != nil {
		t.Fatal(err)
	}
	core, logs := observer.New(zap.WarnLevel)
	e := &Stream{log: zap.New(core)}
	e.cfg.Capture = func(schema.ID) bool { return true }
	e.cfg.Known = func() []*schema.Table {
		return []*schema.Table{{ID: schema.ID{Database: "shop", Name: strings.Repeat("t", 64)}}}
	}
	if err := e.applySignal(s); err == nil || !strings.Contains(err.Error(), "time limit") || logs.Len() != 1 {
		t.Errorf("got %v and %d log entries", err, logs.Len())
	}
}

func TestLogSignal_Truncated(t *testing.T) {
	logged := func(id, message string) observer.LoggedEntry {
		t.Helper()
		core, logs := observer.New(zap.InfoLevel)
		e := &Stream{log: zap.New(core)}
		e.lastCommit.Position = event.Position{File: "binlog.000001", Offset: 4}
		if err := e.applySignal(signal.Signal{ID: id, Action: signal.Log{Message: message}}); err != nil {
			t.Fatal(err)
		}
		return logs.All()[0]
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
