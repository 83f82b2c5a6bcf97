//go:build unix

package configfile_test

import (
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"cdcd/connector/configfile"
)

// aliasLevels returns lists of ten aliases of the list before.
func aliasLevels(levels int) string {
	text := "l0: &l0 {a: b}\n"
	for i := 1; i <= levels; i++ {
		text += fmt.Sprintf("l%d: &l%[1]d [%s]\n", i, strings.Repeat(fmt.Sprintf("*l%d, ", i-1), 10))
	}
	return text + fmt.Sprintf("config: {<<: *l%d}\n", levels)
}

func TestFile_Limits(t *testing.T) {
	repeat := strings.Repeat
	for _, c := range []struct{ name, text, want string }{
		{"aliases.yaml", aliasLevels(6), "line 7 exceeds the limit of 500000 nodes"},
		{"aliases-of-documents.yaml", repeat(aliasLevels(4)+"---\n", 10), "500000 nodes"},
		{"deep.yaml", "a: 1\n---\nb: " + repeat("[", 5000), "line 3 exceeds the limit of 100 levels"},
		{"documents.yaml", repeat("a\n---\n", 10_000) + "*a", "line 20001: undefined alias"},
		{"deep.json", repeat("[", 5000) + `{"a":"` + repeat("x", 20_000) + `"}` + repeat("]", 5000), "no connector"},
		{"continued.properties", "connector.class=\"a\"\nb=" + repeat("x\\\n", 30_000), "quotation marks"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		found := file(t, c.name, c.text)
		runtime.ReadMemStats(&after)
		if len(found) != 1 || found[0].Err == nil || !strings.Contains(found[0].Err.Error(), c.want) {
			t.Errorf("%s: got %.200v, want an error with %q", c.name, found, c.want)
		}
		if allocated := (after.TotalAlloc - before.TotalAlloc) >> 20; allocated > 64 {
			t.Errorf("%s: allocated %d MiB", c.name, allocated)
		}
	}
}

func TestReader_FolderRefusesNamedPipe(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mkfifo(filepath.Join(dir, "pipe.json"), 0o600); err != nil {
		t.Fatal(err)
	}
	got, err := configfile.Reader{}.Folder(dir, "")
	if err != nil || len(got.Connectors) != 1 || !strings.Contains(fmt.Sprint(got.Connectors[0].Err), "not a regular file") {
		t.Errorf("got %v, error %v", got, err)
	}
}
