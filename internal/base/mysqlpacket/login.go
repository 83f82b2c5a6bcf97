package mysqlpacket

import (
	"errors"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// RedactToken replaces the message of a login error that quotes an IAM token, as a proxy might.
// The whole message is replaced, because the quoted token may be truncated.
func RedactToken(err error) error {
	e, ok := errors.AsType[*mysql.MyError](err)
	if !ok || !strings.Contains(e.Message, "X-Amz-") {
		return err
	}
	return &mysql.MyError{Code: e.Code, State: e.State, Message: "the server's message is omitted, because it contains the IAM token"}
}
