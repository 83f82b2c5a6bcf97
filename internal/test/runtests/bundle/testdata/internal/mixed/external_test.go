package mixed_test

import (
	"testing"

	"cdcd/internal/test/runtests/bundle/testdata/internal/mixed"
)

func TestExternal(t *testing.T) {
	if !mixed.Prepared {
		t.Error("TestMain did not run in the imported package")
	}
}
