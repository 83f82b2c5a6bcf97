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
