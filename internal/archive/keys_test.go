package archive

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

func TestPrepare_GeneratesOneKey(t *testing.T) {
	cfg := Config{KeyFile: filepath.Join(t.TempDir(), "archive.key")}
	var generated atomic.Int32
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if ok, err := cfg.Prepare(); err != nil {
				t.Error(err)
			} else if ok {
				generated.Add(1)
			}
		})
	}
	wg.Wait()
	first, err := cfg.loadKeys()
	if err != nil || generated.Load() != 1 {
		t.Fatalf("generated %d keys: %v", generated.Load(), err)
	}

	// The key still decrypts after it was restored with an editor, and another one was configured.
	text, _ := os.ReadFile(cfg.KeyFile)
	if err := os.WriteFile(cfg.KeyFile, []byte("\ufeff"+strings.TrimSpace(string(text))+"\r\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cfg.Keys = []string{strings.Repeat("A", 43) + "="}
	if keys, err := cfg.loadKeys(); err != nil || len(keys) != 2 || keys[1].id != first[0].id {
		t.Errorf("got %d keys and %v, want the generated key second", len(keys), err)
	}
}
