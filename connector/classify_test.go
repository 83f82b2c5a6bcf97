package connector

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	kafkago "github.com/segmentio/kafka-go"

	"cdcd/binlog"
	"cdcd/connector/internal/load"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/problem"
	"cdcd/internal/server/failover"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/kafka"
	"cdcd/sink/registry"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

func serverErrors(codes ...uint16) (errs []error) {
	for _, code := range codes {
		errs = append(errs, &mysql.MyError{Code: code})
	}
	return errs
}

// registryError returns the error for a response of a schema registry.
func registryError(t *testing.T, status int, body string) error {
	t.Helper()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
		_, _ = io.WriteString(w, body)
	}))
	defer server.Close()
	_, err := registry.New(registry.Config{URLs: []string{server.URL}}).ID(t.Context(), registry.Schema{Subject: "s"})
	return err
}

// otherProtocolError returns the error of a login at a proxy that responds with an HTTP error.
func otherProtocolError(t *testing.T) error {
	t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config.ConnState = func(c net.Conn, state http.ConnState) {
		if state == http.StateNew {
			_, _ = io.WriteString(c, "HTTP/1.1 503 Service Unavailable\r\n\r\n")
		}
	}
	server.Start()
	defer server.Close()
	_, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	cfg := parsed(t, "database.port", port)
	_, err := source.Dial(t.Context(), cfg.Source())
	if !source.IsOtherProtocol(err) {
		t.Errorf("got %v, want the error for another protocol", err)
	}
	return err
}

// This table lists which errors a connector retries, and from when on.
func TestClassify(t *testing.T) {
	const always, withPosition, afterPublishing, never = 0, 1, 2, 3
	stages := []experience{always: {}, withPosition: {hasPosition: true}, afterPublishing: {hasPosition: true, hasPublished: true}}
	for _, c := range []struct {
		why     string
		retried int
		class   problem.Class
		errs    []error
	}{
		{"the server is unreachable", always, "source", []error{
			&net.OpError{Err: io.EOF}, context.DeadlineExceeded, mysql.ErrBadConn, source.ErrTimeout, binlog.ErrInterrupted, errTableQuery,
		}},
		{"the server is starting or stopping", always, "source", serverErrors(1047, 1053, 1077, 1080, 1317, 1381, 1927, 3032, 3168)},
		{"the server is overloaded", always, "source", serverErrors(1021, 1037, 1040, 1041, 1135, 1203, 1205, 1213, 1226)},
		{"the server or a proxy has lost a connection", always, "source", serverErrors(1152, 1158, 1159, 1160, 1161, 2006, 2013, 4031, 9001)},
		{"the address may return to the right server", always, "source", []error{
			ErrOtherServer, binlog.ErrMoved, source.ErrLagging, source.ErrGaleraNode, failover.ErrLeaving, failover.ErrNoCandidate,
		}},
		{"the other replica may disconnect", always, "source", []error{binlog.ErrServerID, errServerIDTaken}},
		{"DDL is running", always, "source", append(serverErrors(1049, 1146), load.ErrConcurrentDDL)},
		{"credentials may be rotated", always, "login", []error{
			source.ErrAccess, source.ErrTLS, source.ErrRefused, binlog.ErrLogin, binlog.ErrRefused, errUnresolved,
		}},
		{"the archive's store is unavailable", always, "source", []error{archive.ErrUnavailable}},
		{"the store of large values is unavailable", always, "store", []error{target.Retryable("store", io.EOF)}},
		{"the registry is unavailable", always, "registry", []error{&registry.UnavailableError{Err: io.EOF}}},
		{"an ACL may be granted, or a new producer may succeed", always, "sink", []error{
			&kafka.TxnError{Err: kafkago.TransactionalIDAuthorizationFailed},
			&kafka.ProduceError{Class: kafka.Fatal, Err: kafkago.TopicAuthorizationFailed},
			&kafka.ProduceError{Class: kafka.Renew, Err: kafkago.UnknownProducerId},
		}},
		{"a transaction's outcome is unknown", always, "takeover", []error{&kafka.ResolveError{Err: io.EOF}}},
		{"the cluster is unavailable or being upgraded", always, "cluster", []error{ErrUnavailable, plan.ErrNoRevisions, plan.ErrNoContracts, plan.ErrNoMessageIDs}},
		{"the owner changes", always, "owner", []error{offsets.ErrStaleSession, target.ErrNotOwner}},
		{"a snapshot needs a new view", always, "snapshot", []error{snapshot.ErrChanged, snapshot.ErrOld, snapshot.ErrWindow}},

		{"the server is briefly wrong or read-only", withPosition, "source", []error{failover.SettingsError{Err: io.EOF}, source.ErrInitial, otherProtocolError(t)}},
		{"a broker's certificate is being replaced", withPosition, "sink", []error{
			&tls.CertificateVerificationError{Err: io.EOF},
			tls.RecordHeaderError{},
			&kafka.ProduceError{Class: kafka.Fatal, Err: &tls.CertificateVerificationError{Err: io.EOF}},
		}},
		{"the registry is briefly wrong or read-only", afterPublishing, "registry", []error{
			registryError(t, 401, `{"error_code":401}`), registryError(t, 422, `{"error_code":42205}`),
			registryError(t, 404, "404 page not found"), registryError(t, 200, "<html>"),
		}},

		{"changes are lost", never, "fatal", []error{
			binlog.ErrPurged, source.ErrReset, binlog.ErrIncident, binlog.ErrBranchLost, binlog.ErrUndone, errUnloggedWrites,
			binlog.ErrArchive, archive.ErrDamaged, ErrUndecided, ErrUndoneSplit, pipeline.ErrSplitMismatch,
		}},
		{"changes cannot be decoded", never, "fatal", []error{
			binlog.ErrDump, binlog.ErrUnknownEvent, binlog.ErrStatementDML, binlog.ErrStatementUnsure, binlog.ErrEngine, binlog.ErrSavepoint,
			event.ErrDamaged, source.ErrTruncated, &binlog.SchemaError{Err: schema.ErrUnknownTable}, &binlog.SchemaError{Err: schema.ErrMismatch},
			&binlog.SchemaError{Err: &mysql.MyError{Code: mysql.ER_NO_SUCH_TABLE}},
		}},
		{"the stored positions conflict", never, "fatal", []error{
			ErrStateLost, ErrStateBehind, ErrOtherDeployment, ErrNoKafkaState, ErrNoReset, kafka.ErrForeignState,
			fmt.Errorf("%w: %w", kafka.ErrStateTopic, kafkago.InvalidTopic),
		}},
		{"a record or schema is rejected", never, "fatal", []error{
			&target.TooLargeError{}, &target.PartitionError{}, kafka.ErrOversize, contractcheck.ErrBroken,
			registryError(t, 409, `{"error_code":409}`), registryError(t, 404, `{"error_code":40401}`), registryError(t, 403, `{"error_code":403}`),
		}},
		{"a select override is wrong", never, "fatal", []error{
			&snapshot.SelectError{Err: serverErrors(1146)[0]}, &snapshot.SelectError{Err: errors.Join(snapshot.ErrChanged, serverErrors(1054)[0])},
		}},
		{"Kafka rejects a record", never, "sink", []error{&kafka.ProduceError{Class: kafka.Fatal, Err: kafkago.InvalidRecord}}},
		{"an operator must change a setting", never, "fatal", append(serverErrors(1064, 1142),
			source.ErrInClear, source.ErrNoView, ErrAction, kafka.ErrTooOld, kafka.ErrNoTopic)},
		{"the configuration asks for a failure", never, "fatal", []error{kafka.ErrDeliveryTimeout}},
		{"a retry would fill raft's disk again", never, "fatal", []error{binlog.ErrSpill}},
	} {
		for _, err := range c.errs {
			for stage, past := range stages {
				ended := past.markTemporary(fmt.Errorf("session: %w", err))
				class, retryable := problem.ClassOf(ended), problem.IsRetryable(ended)
				if want := stage >= c.retried; retryable != want || ((want || c.retried == never) && class != c.class) {
					t.Errorf("%s: %v, with %+v: got class %s, retryable %v; want %s, %v", c.why, err, past, class, retryable, c.class, want)
				}
			}
		}
	}
}

// The snapshot's own query may cause these errors at every attempt, while streaming is paused.
func TestShouldAbortSnapshot_ExhaustedServer(t *testing.T) {
	for _, err := range serverErrors(1021, 1037, 1041, 1205) {
		if !shouldAbortSnapshot(t.Context(), err) {
			t.Errorf("%v: a blocking snapshot is retried", err)
		}
	}
}

func TestDisruptions_DelayGrows(t *testing.T) {
	var d disruptions
	now, total := time.Unix(1e9, 0), time.Duration(0)
	for range 20 {
		delay := d.delayAfter(binlog.ErrServerID, now)
		now, total = now.Add(delay), total+delay
	}
	if total < 45*time.Minute || total > 80*time.Minute {
		t.Errorf("20 disconnects take %v, want about an hour", total)
	}
	f := func(err error, least, most time.Duration) {
		t.Helper()
		now = now.Add(time.Hour)
		if got := d.delayAfter(err, now); got < least || got > most {
			t.Errorf("%v: got %v, want %v to %v", err, got, least, most)
		}
	}
	f(binlog.ErrServerID, 2*time.Second, 3*time.Second)
	f(&mysql.MyError{Code: mysql.ER_LOCK_WAIT_TIMEOUT}, time.Minute, 2*time.Minute)
	f(errServerIDTaken, 0, 0)
	f(nil, 0, 0)
}

// A server must lack the position before snapshot.mode=when_needed may discard it.
func TestProblem_LossAndOtherServer(t *testing.T) {
	f := func(lacksPosition, otherServer bool, errs ...error) {
		t.Helper()
		for _, err := range errs {
			if k := problem.Of(err); k.Loss.LacksPosition() != lacksPosition || k.OtherServer != otherServer {
				t.Errorf("%v: got %+v", err, k)
			}
		}
	}
	f(true, true, binlog.ErrPurged, source.ErrReset, divergedError{kind: problem.Forked})
	f(true, false, ErrOtherServer)
	f(false, true, binlog.ErrArchive, binlog.ErrDump, binlog.ErrBranchLost, source.ErrLagging, pipeline.ErrSplitMismatch)
	f(false, false, binlog.ErrRefused, binlog.ErrIncident, ErrUndecided, ErrUndoneSplit, errUnloggedWrites, problem.Quote(binlog.ErrPurged))
}
