package source

import (
	"errors"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/snapshot"
)

func TestWrapTableChanged(t *testing.T) {
	for code, want := range map[uint16]bool{
		mysql.ER_NO_SUCH_TABLE: true, mysql.ER_TABLE_DEF_CHANGED: true, mysql.ER_BAD_FIELD_ERROR: true,
		mysql.ER_KEY_DOES_NOT_EXITS:       true, // the index of FORCE INDEX was dropped or renamed
		mysql.ER_TABLEACCESS_DENIED_ERROR: false,
	} {
		if got := errors.Is(wrapTableChanged(mysql.NewError(code, "")), snapshot.ErrChanged); got != want {
			t.Errorf("error %d: got %v, want %v", code, got, want)
		}
	}
}
