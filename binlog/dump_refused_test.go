package binlog

import (
	"errors"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// TestErrRefused_IsErrDump: a program that knows only ErrDump finds the refusals, too.
func TestErrRefused_IsErrDump(t *testing.T) {
	err := classifyDumpError(mysql.NewDefaultError(mysql.ER_USER_LIMIT_REACHED, "cdcd", "max_user_connections", 1), resumePlan{})
	if !errors.Is(err, ErrRefused) || !errors.Is(err, ErrDump) || errors.Is(ErrDump, ErrRefused) {
		t.Errorf("%v", err)
	}
}
