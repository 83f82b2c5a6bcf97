package configfile

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFile_JSONCommentNamesSecret(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a.json")
	const text = `{"connector.class": "MySql", "name": "a", "_comment": "database.password: see the vault"}`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	if found := (Reader{All: true}).File(path); len(found) != 1 || found[0].Err != nil {
		t.Errorf("got %+v, want one valid connector", found)
	}
}
