package mysqlpacket

import (
	"errors"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// Server error codes that go-mysql does not define.
const (
	codeKilledMaria    = 1927
	codeTimedOutMaria  = 1969
	codeServerGone     = 2006 // a proxy forwards this client error and the next
	codeServerLost     = 2013
	codeTimedOut       = 3024
	codeOffline        = 3032
	codeNotAvailable   = 3168
	codeIdleTooLong    = 4031
	codeProxyNoBackend = 9001 // ProxySQL
)

// IsTransient reports whether err is a server error for overload, deadlock, shutdown, startup or a lost connection.
func IsTransient(err error) bool {
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && slices.Contains([]uint16{
		mysql.ER_CON_COUNT_ERROR, mysql.ER_TOO_MANY_USER_CONNECTIONS, mysql.ER_USER_LIMIT_REACHED, mysql.ER_CANT_CREATE_THREAD,
		mysql.ER_LOCK_DEADLOCK, mysql.ER_QUERY_INTERRUPTED, codeKilledMaria,
		mysql.ER_SERVER_SHUTDOWN, mysql.ER_NORMAL_SHUTDOWN, mysql.ER_FORCING_CLOSE, codeOffline, codeNotAvailable,
		mysql.ER_NET_READ_ERROR, mysql.ER_NET_READ_INTERRUPTED, mysql.ER_NET_ERROR_ON_WRITE, mysql.ER_NET_WRITE_INTERRUPTED,
		mysql.ER_ABORTING_CONNECTION, codeIdleTooLong, codeServerGone, codeServerLost, codeProxyNoBackend,
		mysql.ER_UNKNOWN_COM_ERROR, // a Galera node is not ready
		mysql.ER_NO_BINARY_LOGGING, // the next session checks the server's settings
	}, e.Code)
}

// IsNoSuchTable reports whether err means that a table or its database does not exist.
func IsNoSuchTable(err error) bool {
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && (e.Code == mysql.ER_NO_SUCH_TABLE || e.Code == mysql.ER_BAD_DB_ERROR)
}

// IsDenied reports whether err means that the account lacks a privilege.
func IsDenied(err error) bool {
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && slices.Contains([]uint16{mysql.ER_TABLEACCESS_DENIED_ERROR, mysql.ER_COLUMNACCESS_DENIED_ERROR, mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR}, e.Code)
}

// IsDiskFull reports whether the server cannot write a table or a temporary file.
func IsDiskFull(err error) bool {
	const writeFailed = 3 // EE_WRITE
	e, ok := errors.AsType[*mysql.MyError](err)
	return ok && slices.Contains([]uint16{mysql.ER_DISK_FULL, mysql.ER_RECORD_FILE_FULL, writeFailed}, e.Code)
}

// IsRejection reports whether err is a server error that is neither a statement timeout nor listed by [IsTransient].
func IsRejection(err error) bool {
	e, fromServer := errors.AsType[*mysql.MyError](err)
	return fromServer && !IsTransient(err) && e.Code != codeTimedOut && e.Code != codeTimedOutMaria
}

// RedactToken replaces the message of a login error that quotes an IAM token, as a proxy might.
// The whole message is replaced, because the quoted token may be truncated.
func RedactToken(err error) error {
	e, ok := errors.AsType[*mysql.MyError](err)
	if !ok || !strings.Contains(e.Message, "X-Amz-") {
		return err
	}
	return &mysql.MyError{Code: e.Code, State: e.State, Message: "the server's message is omitted, because it contains the IAM token"}
}
