package problem

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

type oldSinkError struct {
	class     string
	retryable bool
}

func (oldSinkError) Error() string           { return "sink" }
func (e oldSinkError) Retry() (string, bool) { return e.class, e.retryable }

func TestOf(t *testing.T) {
	f := func(why string, err error, want Kind) {
		t.Helper()
		if got := Of(fmt.Errorf("session: %w", err)); !reflect.DeepEqual(got, want) {
			t.Errorf("%s:\ngot  %+v\nwant %+v", why, got, want)
		}
	}
	reset := &net.OpError{Err: io.EOF}
	login := Kind{Code: "a.login", Retry: Always, Class: Login}.New("refused")
	leaderless := Kind{Code: "a.leader", Retry: Always, Class: Cluster}.New("no leader")
	f("an unknown error is fatal", io.EOF, Kind{Retry: Never})
	f("a new error needs only a code", Kind{Code: "a.new", Link: BinlogLink}.New("new"), Kind{Code: "a.new", Retry: Never, Link: BinlogLink})
	f("the cause decides by default", Errorf("a.outer", "%w", login), Kind{Code: "a.outer", Retry: Always, Class: Login, Link: BinlogLink})
	f("a generic code yields", Kind{Code: "a.outer", Generic: true}.Wrap(login), Kind{Code: "a.login", Retry: Always, Class: Login, Link: BinlogLink})
	f("Never overrides the cause", Kind{Retry: Never, Link: ArchiveLink}.Wrap(errors.Join(leaderless, reset)), Kind{Code: "a.leader", Retry: Never, Link: ArchiveLink})
	f("the cluster explains a retry", errors.Join(oldSinkError{"takeover", true}, leaderless), Kind{Code: "a.leader", Retry: Always, Class: Cluster})
	f("a sink's verdict", oldSinkError{"fatal", false}, Kind{Retry: Never, Class: Fatal, Link: TargetLink})
	f("a link can be denied", Kind{Retry: Always, Class: Login, Link: NoLink}.Wrap(reset), Kind{Retry: Always, Class: Login})
	f("a network error", Kind{Link: TargetLink}.Wrap(reset), Kind{Retry: Always, Class: Source, Link: BinlogLink})
	f("a lock", &mysql.MyError{Code: mysql.ER_LOCK_WAIT_TIMEOUT}, Kind{Code: "source.lock-timeout", Retry: WithNewSession, Class: Source, Link: BinlogLink})
	f("a certificate", tls.RecordHeaderError{}, Kind{Retry: AfterFirstStart, Class: Sink, Link: TargetLink})
	f("the greatest loss", Kind{Loss: Purged}.Wrap(Kind{Loss: Replaced, OtherServer: true}.New("x")), Kind{Retry: Never, Loss: Replaced, OtherServer: true})
	f("a quotation has only a code", Quote(Kind{Loss: Reset, OtherServer: true}.Wrap(login)), Kind{Code: "a.login", Retry: Never})
	if got := Of(nil); !reflect.DeepEqual(got, Kind{}) || IsRetryable(nil) {
		t.Errorf("nil: got %+v", got)
	}
}

func TestAmong_RetriesIfOneAlternativeMay(t *testing.T) {
	errs := []error{Kind{Retry: Never}.New("cleartext"), Kind{Retry: Always, Class: Login}.New("refused"), io.EOF}
	if err := Among(errors.Join(errs...), errs); !IsRetryable(err) || ClassOf(err) != Login || !errors.Is(err, io.EOF) {
		t.Errorf("got %+v", Of(err))
	}
	if err := Among(errs[0], errs[:1]); IsRetryable(err) {
		t.Errorf("got %+v", Of(err))
	}
}

func TestClassOf_UnmetConditionIsFatal(t *testing.T) {
	for retry, want := range map[Retry]Class{Never: Sink, AfterFirstRecord: Fatal, AfterFirstStart: Fatal, WithNewSession: Fatal, Always: Sink} {
		if got := ClassOf(Kind{Retry: retry, Class: Sink}.New("x")); got != want {
			t.Errorf("%d: got %s, want %s", retry, got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	f := func(err error, want string) {
		t.Helper()
		explained := Explain(Explain(err, "my shop"), "other")
		if explained.Error() != want || !errors.Is(explained, err) {
			t.Errorf("got  %s\nwant %s", explained, want)
		}
	}
	const stop, resume = "cdcd connectors stop 'my shop' && ", " && cdcd connectors resume 'my shop'"
	const startOver = "; start over with " + stop + "cdcd offsets reset 'my shop' --to now" + resume + ", then run cdcd verify 'my shop' --repair --restart"
	lost := Kind{Advice: StartOver("")}.New("lost")
	f(io.EOF, "EOF")
	f(errors.New("table NAME: cdcd verify NAME %s"), "table NAME: cdcd verify NAME %s")
	f(fmt.Errorf("%w at 4", lost), "lost at 4"+startOver)
	f(fmt.Errorf("a: %w. b: %w", Quote(lost), Quote(lost)), "a: lost. b: lost"+startOver)
	f(Kind{Advice: Advise("Or run %s", VerifyArchive())}.Wrap(lost), "lost"+startOver+". Or run cdcd archive verify 'my shop'")
	f(Kind{Advice: Advise("run %s", Repair())}.Wrap(WithoutAdvice(lost)), "lost; run cdcd verify 'my shop' --repair --restart")
	f(Kind{Advice: Advise("run %s", SetSchema("d.100%", "a b:4"))}.New("unknown"),
		"unknown; run "+stop+"cdcd schema set 'my shop' --table 'd.100%' --from 'a b:4' --file definition.sql"+resume)
	if err := Explain(nil, "shop"); err != nil {
		t.Errorf("nil: got %v", err)
	}
}

func TestReportOf_MeasuresLeadingContext(t *testing.T) {
	f := func(err error, want string) {
		t.Helper()
		if got := err.Error()[:ReportOf(err).Context]; got != want {
			t.Errorf("%v: got the context %q, want %q", err, got, want)
		}
	}
	cause := Kind{Advice: StartOver("")}.New("too large")
	table := Locatef("table %s: %w", "d.t", cause)
	f(cause, "")
	f(Explain(fmt.Errorf("%w. Sorry", Locatef("binlog %d: %w", 4, table)), "shop"), "binlog 4: table d.t: ")
	f(fmt.Errorf("snapshot %w", table), "")
	f(Locatef("%w after %d: %w", io.EOF, 4, cause), "EOF after 4: ")
	f(Locatef("%w in table t", cause), "")
}

type redactedError struct{ cause error }

func (redactedError) Error() string   { return "redacted" }
func (e redactedError) Unwrap() error { return e.cause }

func TestReportOf_RevealsNoMoreThanMessage(t *testing.T) {
	err := Kind{Subject: "topic", Detail: "secret"}.New("topic: secret")
	if r, details := ReportOf(err), Details(err); r.Subject != "topic" || details["topic"] != "secret" {
		t.Errorf("got %+v, %v", r, details)
	}
	if r, details := ReportOf(redactedError{err}), Details(redactedError{err}); r != (Report{}) || details != nil {
		t.Errorf("got %+v, %v", r, details)
	}
}

func TestErrorf_UnwrapsAsFmtDoes(t *testing.T) {
	sentinel := New("a.b", "lost")
	for format, want := range map[string][]error{"%v%v": nil, "%w%v": {sentinel}, "%w%w": {sentinel, io.EOF}} {
		if got := causesOf(Errorf("a.c", format, sentinel, io.EOF)); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", format, got, want)
		}
	}
	if cause := errors.Unwrap(sentinel); cause != nil {
		t.Errorf("a sentinel wraps %v", cause)
	}
}
