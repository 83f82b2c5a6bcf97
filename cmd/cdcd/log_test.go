package main

import (
	"errors"
	"strings"
	"testing"

	"go.uber.org/zap"

	"cdcd/schema"
)

func TestLogger_TruncatesFields(t *testing.T) {
	long := strings.Repeat("€", maxLogField)
	id := schema.ID{Name: long}
	for _, f := range []zap.Field{zap.String("id", long), zap.Strings("tables", []string{long}), zap.Reflect("repairs", id), zap.Stringer("table", id), zap.Error(errors.New(long))} {
		var out strings.Builder
		log := newLogger(&out, normal).With(f)
		log.Debug("disabled")
		log.Info("requested", f, zap.Strings("short", []string{"a"}))
		if out.Len() > 2*maxLogField+300 || !strings.Contains(out.String(), `€…","short":["a"]`) {
			t.Errorf("%s: logged %d bytes: %.200s", f.Key, out.Len(), &out)
		}
	}
}
