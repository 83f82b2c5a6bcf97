package binlog

import (
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/archive"
	"cdcd/internal/problem"
)

// Errors that a Tailer does not retry. After ErrMoved, ErrLogin, ErrRefused or ErrServerID, a new
// Tailer with current credentials may succeed. The others need operator action.
var (
	// ErrPurged means that the server no longer has the binlog files needed to resume at the
	// requested position.
	ErrPurged = problem.Kind{Code: "position.purged", Generic: true, Link: problem.BinlogLink, Loss: problem.Purged, OtherServer: true}.
			New("the server no longer has this part of its binlog")
	// ErrServerID means that another replica uses Config.ServerID.
	ErrServerID = problem.Kind{Code: "source.server-id", Retry: problem.Always, Class: problem.Source}.
			New("another replica uses the same server id; give each connector a unique database.server.id")
	// ErrLogin means that the account cannot log in or lacks a privilege.
	ErrLogin = problem.Kind{Code: "source.login", Retry: problem.Always, Class: problem.Login}.
			New("the server denied access to the account")
	// ErrMoved means that the address now reaches a server other than Config.Server, or that
	// the binlog was reset. The caller must open a new Tailer with a position that is valid on
	// that server.
	ErrMoved = problem.Kind{Code: "source.lagging", Retry: problem.Always, Class: problem.Source}.
			New("the address now points to a different server")
	// ErrDump means that the server cannot send its binlog and no more specific error applies.
	ErrDump = problem.Kind{Code: "binlog.dump", Generic: true, Link: problem.BinlogLink, OtherServer: true}.
		New("the server cannot send its binlog")
	// ErrRefused means that the server currently rejects the dump, for example in offline mode
	// or at the account's connection limit. It also matches ErrDump.
	ErrRefused error = refusedError{}
)

type refusedError struct{}

func (refusedError) Error() string {
	return "the server currently rejects requests from the database account"
}

func (refusedError) Problem() problem.Kind {
	return problem.Kind{Code: "source.refused", Retry: problem.Always, Class: problem.Login}
}

func (refusedError) Is(target error) bool { return target == ErrDump }

// Retryable reports whether a retry, later or on another server, may succeed. It is true for
// lost and refused connections, and false for requests that the server rejects and events that
// cannot be decoded.
func Retryable(err error) bool {
	var netErr net.Error
	switch {
	case !problem.IsRetryable(err), errors.Is(err, ErrPurged), errors.Is(err, ErrDump), errors.Is(err, archive.ErrDamaged), errors.As(err, new(*archive.GapError)):
		return false
	case errors.Is(err, ErrServerID), errors.Is(err, ErrLogin), errors.Is(err, ErrMoved): // only with a new Tailer
		return false
	case errors.Is(err, archive.ErrUnavailable), errors.Is(err, mysql.ErrBadConn), errors.As(err, &netErr):
		return true
	case errors.Is(err, io.ErrUnexpectedEOF), errors.Is(err, errConnectionLost):
		return true
	}
	return false
}

// errConnectionLost is wrapped by the error for any broken connection.
var errConnectionLost = problem.Kind{Retry: problem.Always, Class: problem.Source}.
	New("connection lost")

// errEndOfBinlog means that the server has ended a dump without an error. It does so at a shutdown,
// and at the end of the binlog if the server id is 0.
var errEndOfBinlog = fmt.Errorf("%w: closed by the server", errConnectionLost)

// classifyDumpError wraps an error that ended or prevented a dump in the matching sentinel
// error.
func classifyDumpError(err error, plan resumePlan) error {
	var serverErr *mysql.MyError
	if !errors.As(err, &serverErr) {
		return classifyClientError(err)
	}
	if isDuplicateServerID(serverErr.Message) {
		return fmt.Errorf("%w (%s)", ErrServerID, serverErr.Message)
	}
	if isDeletedFile(err) {
		return fmt.Errorf("%w: %s. %s", ErrDump, serverErr.Message, deletedFileAdvice)
	}
	switch serverErr.Code {
	case mysql.ER_MASTER_FATAL_ERROR_READING_BINLOG:
		return classifyFatalDumpError(serverErr, plan)
	case mysql.ER_ACCESS_DENIED_ERROR, mysql.ER_DBACCESS_DENIED_ERROR, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR,
		mysql.ER_MUST_CHANGE_PASSWORD, expiredLogin, accountLocked, accountLockedMaria:
		return fmt.Errorf("%w: %s", ErrLogin, serverErr.Message)
	case fileNotFound: // as with too many open files
		return problem.Kind{Retry: problem.Always, Class: problem.Source}.Errorf("%w: %s", ErrDump, serverErr.Message)
	case mysql.ER_SERVER_SHUTDOWN, mysql.ER_NORMAL_SHUTDOWN, mysql.ER_QUERY_INTERRUPTED, mysql.ER_CON_COUNT_ERROR,
		connectionKilled, clientTimeout:
		return fmt.Errorf("%w: %s", errConnectionLost, serverErr.Message)
	default:
		return fmt.Errorf("%w: error %d: %s", ErrRefused, serverErr.Code, serverErr.Message)
	}
}

// Server error codes that go-mysql does not define.
const (
	fileNotFound       = 29   // EE_FILENOTFOUND
	expiredLogin       = 1862 // ER_MUST_CHANGE_PASSWORD_LOGIN
	accountLocked      = 3118 // ER_ACCOUNT_HAS_BEEN_LOCKED
	accountLockedMaria = 4151 // MariaDB ER_ACCOUNT_HAS_BEEN_LOCKED
	connectionKilled   = 1927 // MariaDB ER_CONNECTION_KILLED
	clientTimeout      = 4031 // MySQL ER_CLIENT_INTERACTION_TIMEOUT
)

const deletedFileAdvice = "If a binlog file was deleted from the disk, restore it, or run PURGE BINARY LOGS TO the next file"

// isDeletedFile reports whether MariaDB lists a binlog file that does not exist. The error code also
// covers causes that may pass, such as too many open files.
func isDeletedFile(err error) bool {
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && e.Code == fileNotFound && strings.Contains(e.Message, "Errcode: 2 ")
}

// isDuplicateServerID reports whether the server disconnected this replica because another one
// connected with the same id. The error code varies: 1236 in MySQL and older MariaDB, 4052
// since MariaDB 10.6.
func isDuplicateServerID(message string) bool {
	text := strings.ToLower(message)
	return strings.Contains(text, "same server_uuid") || strings.Contains(text, "same server_id")
}

// noSuchFile is part of the server's error message for a missing binlog file.
const noSuchFile = "could not find first log"

// errGTIDMode means that a transaction has no GTID although gtid_mode is now ON, or the reverse.
var errGTIDMode = problem.Errorf("binlog.gtid-mode", "%w because gtid_mode was changed", ErrDump)

// classifyFatalDumpError classifies error 1236 by its message. Source: MySQL
// sql/rpl_binlog_sender.cc and MariaDB sql/sql_repl.cc.
func classifyFatalDumpError(serverErr *mysql.MyError, plan resumePlan) error {
	text := strings.ToLower(serverErr.Message)
	for _, purged := range []string{
		"purged", noSuchFile, "impossible position", "position > file size",
		"not in the master's binlog", "not in the primary's binlog", "could not find gtid state", "is missing the gtid",
	} {
		if strings.Contains(text, purged) {
			request := plan.describeRequest()
			if purged != "purged" { // the text for a purge is long, and its advice is for replicas
				request += " (server error: " + serverErr.Message + ")"
			}
			err := problem.Kind{Procedure: true}.Errorf("%w: requested %s; %s", ErrPurged, request, plan.purgeAdvice())
			if purged == noSuchFile {
				err = &missingFileError{err}
			}
			return err
		}
	}
	if strings.Contains(text, "anonymous transaction when auto_position") {
		return problem.Kind{Advice: resumeAtOffset("")}.Errorf("%w: %s. The server's gtid_mode was changed from ON", errAnonymous, serverErr.Message)
	}
	if strings.Contains(text, "transaction when @@global.gtid_mode") {
		return fmt.Errorf("%w: %s. Set gtid_mode back by one step, to ON_PERMISSIVE or OFF_PERMISSIVE, until the connector has caught up", errGTIDMode, serverErr.Message)
	}
	// MySQL 5.7 reports an unknown error if it reads past the end of a deleted file.
	for _, reset := range []string{"i/o error reading log event", "unknown error reading log event", "could not find next log"} {
		if strings.Contains(text, reset) {
			return fmt.Errorf("%w: %s", errUnreadable, serverErr.Message)
		}
	}
	for _, temporary := range []string{"binary log is not open", "misconfigured", "failed on my_net_write", "failed on net_flush", "memory allocation failed"} {
		if strings.Contains(text, temporary) {
			return fmt.Errorf("%w: %s", ErrRefused, serverErr.Message)
		}
	}
	if strings.Contains(text, "could not open log file") {
		return fmt.Errorf("%w: %s. %s", ErrDump, serverErr.Message, deletedFileAdvice)
	}
	return fmt.Errorf("%w: %s", ErrDump, serverErr.Message)
}

// classifyClientError classifies an error that the server did not send. The result never
// matches io.EOF, which would mean that the stream is complete.
func classifyClientError(err error) error {
	switch {
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%w: closed by the server", errConnectionLost)
	case Retryable(err):
		return fmt.Errorf("%w: %w", errConnectionLost, err)
	case errors.As(err, new(*tls.CertificateVerificationError)): // the caller can reload the trust store
		return fmt.Errorf("%w: %w", ErrRefused, err)
	}
	return Dismissed(err)
}

// Dismissed converts go-mysql's "invalid sequence" error to a [Retryable] lost-connection
// error. It returns other errors unchanged. Before MySQL closes a connection, it sends the
// reason in an unsolicited packet, and go-mysql reports only that packet's unexpected sequence
// number.
func Dismissed(err error) error {
	if _, fromServer := errors.AsType[*mysql.MyError](err); fromServer || !strings.Contains(err.Error(), "invalid sequence") {
		return err
	}
	return fmt.Errorf("%w: closed by the server, possibly after wait_timeout or connect_timeout", errConnectionLost)
}
