package source

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/base/mysqlpacket"
	"cdcd/internal/problem"
)

// errNoRSAKey reports that the server has no secure way to receive the password of a
// sha256_password or caching_sha2_password account.
var errNoRSAKey = problem.New("source.no-rsa-key", "the server has neither TLS nor an RSA key, but the account's authentication plugin requires one; enable TLS on the server, or switch the account to mysql_native_password")

// Errors returned by [Dial]. A refused login is retried, because a password or certificate may soon be
// rotated, or the account unlocked.
var (
	// ErrAccess reports that the server rejected the login, or that no IAM token is available.
	ErrAccess = problem.Kind{Code: "source.login", Retry: problem.Always, Class: problem.Login}.
			New("login refused")
	// ErrTLS reports that the TLS settings of the server and the connector are incompatible.
	ErrTLS = problem.Kind{Code: "source.tls", Retry: problem.Always, Class: problem.Login}.
		New("no TLS connection")
	// ErrInClear reports that logging in would expose the password on the network.
	ErrInClear = problem.Kind{Code: "source.cleartext", Retry: problem.Never, Link: problem.BinlogLink}.
			New("the login would expose the password on the network; " +
			"set database.ssl.mode to required (MariaDB: trust) or a stricter mode, or set driver.allowPublicKeyRetrieval=true on a trusted network")

	// ErrRefused reports that the server rejected the connection for a reason other than
	// authentication or TLS.
	ErrRefused = problem.Kind{Code: "source.refused", Retry: problem.Always, Class: problem.Login}.
			New("the server rejected the connection")
	// ErrTimeout reports that the login took longer than connect.timeout.ms.
	ErrTimeout = problem.Kind{Code: "source.connection-lost", Retry: problem.Always, Class: problem.Source}.
			New("timed out waiting for the server")
	// ErrNoResponse is the reason why an activity waits for a query.
	ErrNoResponse = problem.New("source.no-response", "the database has not responded to a query")
	errNotMySQL   = problem.Kind{Code: "source.protocol", Retry: problem.AfterFirstStart, Class: problem.Source}.
			New("cannot parse the server's response; check that database.port is the port of MySQL or MariaDB")
)

// Server error codes of a failed connection that go-mysql does not define.
const (
	codeExpiredLogin    = 1862
	codeTimedOutMaria   = 1969
	codeAccountLocked   = 3118
	codeNeedsTLS        = 3159
	codeAccountLockedMy = 4151
)

// explainDialError classifies a connection error and adds a suggested fix.
func explainDialError(err error) error {
	if errors.Is(err, errNoRSAKey) {
		return fmt.Errorf("%w: %w", ErrAccess, err)
	}
	if e, ok := errors.AsType[*mysql.MyError](err); ok {
		return explainServerError(e)
	}
	if e, ok := errors.AsType[*net.DNSError](err); ok {
		return fmt.Errorf("cannot resolve the host name; check database.hostname: %w", e)
	}
	switch text := err.Error(); {
	case errors.Is(err, ErrAccess), errors.Is(err, ErrTLS), errors.Is(err, ErrInClear), errors.Is(err, errNotMySQL), errors.Is(err, ErrTimeout):
		return err
	case offersNoTLS(err):
		return fmt.Errorf("%w: the server does not offer TLS; enable it, or set database.ssl.mode to preferred (MariaDB: disable)", ErrTLS)
	case errors.Is(err, errNoHello):
		return fmt.Errorf("%w: %w, possibly because of a restart or a proxy. If it happens every time, %s", ErrTLS, err, tlsMismatchHint)
	case isTLSError(err) && isTLSMismatch(err):
		return fmt.Errorf("%w: %w; %s", ErrTLS, rootCause(err), tlsMismatchHint)
	case isTLSError(err):
		return fmt.Errorf("%w: %w; check database.ssl.mode, database.ssl.truststore and database.ssl.keystore", ErrTLS, rootCause(err))
	case strings.Contains(text, "invalid sequence"), strings.Contains(text, "invalid protocol version"): // go-mysql rejects the greeting
		return errNotMySQL
	case strings.Contains(text, "switch auth plugin more than once"):
		return fmt.Errorf("%w: the account has several authentication plugins, and the password does not match the first; reorder or remove them with ALTER USER", ErrAccess)
	case strings.Contains(text, "auth plugin"):
		return fmt.Errorf("%w: %w; switch the account to caching_sha2_password, mysql_native_password or ed25519", ErrAccess, rootCause(err))
	}
	return rootCause(err)
}

func explainServerError(e *mysql.MyError) error {
	switch e.Code {
	case mysql.ER_ACCESS_DENIED_ERROR, mysql.ER_DBACCESS_DENIED_ERROR:
		return fmt.Errorf("%w: check database.user and database.password, and the account's allowed hosts: %w", ErrAccess, e)
	case mysql.ER_HOST_NOT_PRIVILEGED, mysql.ER_HOST_IS_BLOCKED:
		return fmt.Errorf("%w: the server does not accept this machine's address: %w", ErrAccess, e)
	case mysql.ER_MUST_CHANGE_PASSWORD, codeExpiredLogin, codeAccountLocked, codeAccountLockedMy, mysql.ER_NOT_SUPPORTED_AUTH_MODE:
		return fmt.Errorf("%w: %w", ErrAccess, e)
	case codeNeedsTLS:
		return fmt.Errorf("%w: the server requires TLS; set database.ssl.mode to required (MariaDB: trust): %w", ErrTLS, e)
	}
	return fmt.Errorf("%w: %w", ErrRefused, e)
}

// IsTransient reports whether err is a server error that a later retry may resolve.
func IsTransient(err error) bool {
	return errors.Is(err, ErrLagging) || errors.Is(err, ErrGaleraNode) || errors.Is(err, errReloading) || errors.Is(err, errCommitting) || mysqlpacket.IsTransient(err)
}

// IsOtherProtocol reports whether err means that the peer did not respond as a database server does.
func IsOtherProtocol(err error) bool { return errors.Is(err, errNotMySQL) }

// IsNoSuchTable reports whether err means that a table or its database does not exist.
func IsNoSuchTable(err error) bool { return mysqlpacket.IsNoSuchTable(err) }

// IsServerError reports whether the server returned err, as opposed to a failed connection.
func IsServerError(err error) bool {
	_, ok := errors.AsType[*mysql.MyError](err)
	return ok
}

// HasCode reports whether err is a server error with one of the given codes.
func HasCode(err error, codes ...uint16) bool {
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && slices.Contains(codes, e.Code)
}

// IsDenied reports whether err means that the account lacks privileges on a table or column.
func IsDenied(err error) bool {
	return HasCode(err, mysql.ER_TABLEACCESS_DENIED_ERROR, mysql.ER_COLUMNACCESS_DENIED_ERROR)
}
