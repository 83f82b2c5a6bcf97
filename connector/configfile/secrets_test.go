package configfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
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

func TestFile_WrappedSecret(t *testing.T) {
	for lines, want := range map[string]string{
		"database.password=a\nXk7secret=x":           "line 3 is not a property",
		"database.password=a\nXk7secret more":        "line 3 is not a property",
		"tasks.max=1\\\ndatabase.password Xk7secret": "line 2: a backslash",
		"database.password=a\nXk7.table":             "line 3 is not a property",
		"database.password=a\nXk7.q9=z":              "line 3 is not a property",
		"database.password=a\nXk7one\nXk7.q9":        "line 4 is not a property",
		"database.password=a\nb1.type=T":             "b1.type",
		"table.cinlude.list":                         "table.cinlude.list",
		"database.password=a\nCOLUMN_EXCLUDE_LIST=b": "COLUMN_EXCLUDE_LIST",
	} {
		path := filepath.Join(t.TempDir(), "a.properties")
		if err := os.WriteFile(path, []byte("connector.class=MySql\n"+lines), 0o600); err != nil {
			t.Fatal(err)
		}
		c := Reader{All: true}.File(path)[0]
		if got := fmt.Sprint(map[string]string(c.Config), c.Warnings, c.Err); strings.Contains(got, "Xk7") || !strings.Contains(got, want) {
			t.Errorf("%q: got %s, want %q", lines, got, want)
		}
	}
}
