package connect

import (
	"net/http"
	"strings"
	"testing"
)

func TestCreate_MisplacedMaskRefusedWithoutSalt(t *testing.T) {
	code, text := newMemory().sends(t, true, "POST /connectors", `{"name": "a", "config": {}, "column.mask.hash.MD5.with.salt.secret": "a.b.c"}`)
	if code != http.StatusBadRequest || !strings.Contains(text, "column.mask.hash") || strings.Contains(text, "secret") {
		t.Errorf("got %d %s", code, text)
	}
}
