package mysqlpacket

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

func TestRedactToken(t *testing.T) {
	for text, kept := range map[string]bool{"Access denied": true, "X-Amz-Signature=abc": false} {
		err := RedactToken(fmt.Errorf("handshake: %w", mysql.NewError(mysql.ER_ACCESS_DENIED_ERROR, text)))
		if e, ok := errors.AsType[*mysql.MyError](err); !ok || e.Code != mysql.ER_ACCESS_DENIED_ERROR || strings.Contains(err.Error(), text) != kept {
			t.Errorf("%s: got %v", text, err)
		}
	}
}

func TestIsRejection(t *testing.T) {
	for code, want := range map[uint16]bool{
		mysql.ER_SPECIFIC_ACCESS_DENIED_ERROR: true, mysql.ER_SP_DOES_NOT_EXIST: true,
		mysql.ER_QUERY_INTERRUPTED: false, 1969: false, 3024: false,
	} {
		if got := IsRejection(fmt.Errorf("query: %w", mysql.NewError(code, ""))); got != want {
			t.Errorf("error %d: got %v, want %v", code, got, want)
		}
	}
}
