package source

import (
	"fmt"
	"testing"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// The server resolves a metadata lock deadlock by failing the query, not the concurrent DDL.
func TestIsTransient_Deadlock(t *testing.T) {
	for code, want := range map[uint16]bool{mysql.ER_LOCK_DEADLOCK: true, mysql.ER_PARSE_ERROR: false} {
		if got := IsTransient(fmt.Errorf("read a definition: %w", &mysql.MyError{Code: code})); got != want {
			t.Errorf("error %d: got %v, want %v", code, got, want)
		}
	}
}
