package fallback

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/source"
)

func TestArchive_ReopensAfterStoreFailure(t *testing.T) {
	ctx, loop := t.Context(), filepath.Join(t.TempDir(), "loop")
	if err := os.Symlink(loop, loop); err != nil {
		t.Fatal(err)
	}
	cfg := &archive.Config{LocalDir: loop, Prefix: "p/", Keys: []string{strings.Repeat("A", 43) + "="}}
	var a Archive
	defer a.Close()
	expect := func(want bool, sessionErr error) {
		t.Helper()
		before := a.Opened()
		a.BeginSession(ctx, cfg)
		if (a.Opened() != before) != want {
			t.Errorf("after %v: reopened is %t", sessionErr, !want)
		}
	}
	expect(true, nil)
	expect(true, a.Explain(ctx, source.Config{}, nil, archive.ErrUnavailable))
	expect(false, a.Explain(ctx, source.Config{}, nil, errors.Join(binlog.ErrInterrupted, archive.ErrUnavailable)))
	_, err := a.Reach(ctx, event.Position{})
	expect(true, err)
}
