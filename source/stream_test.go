package source

import (
	"errors"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

func TestStream_RejectsRowsOfSecondResult(t *testing.T) {
	t.Parallel()
	cfg := sha2Account(t, mysqltest.Start(t, mysqltest.MySQL97), "stream")
	cfg.TLS.Mode = TLSPreferred
	s, err := Dial(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	rows := 0
	err = s.Stream(t.Context(), "SELECT 1;SELECT 2", func([]byte) error {
		rows++
		return nil
	})
	if !errors.Is(err, errBadResult) || rows != 1 {
		t.Errorf("got %d rows and %v, want 1 row and errBadResult", rows, err)
	}
}
