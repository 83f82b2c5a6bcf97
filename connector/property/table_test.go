package property

import (
	"bufio"
	"os"
	"strings"
	"testing"
)

// instance makes a name of a pattern.
var instance = strings.NewReplacer("<N>", "10", "<algo>", "SHA-256", "<salt>", "abc", ".*", ".anything", "<", "", ">", "")

// TestTable_NamesEverything holds the table to a list that was made from the
// sources of Debezium and Kafka.
func TestTable_NamesEverything(t *testing.T) {
	f, err := os.Open("testdata/names.txt")
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	x := newIndex()
	for lines := bufio.NewScanner(f); lines.Scan(); {
		name := lines.Text()
		if strings.HasPrefix(name, "#") {
			continue
		}
		if _, ok := x.find(instance.Replace(name)); !ok {
			t.Errorf("%s has no row", name)
		}
	}
}

// TestTable_PassThroughHidesNothing: a name below database. that Debezium
// knows must have a row of its own, or a warning would deny it.
func TestTable_PassThroughHidesNothing(t *testing.T) {
	names, err := os.ReadFile("testdata/names.txt")
	if err != nil {
		t.Fatal(err)
	}
	x := newIndex()
	for name := range strings.Lines(string(names)) {
		name = strings.TrimSpace(name)
		if d, _ := x.find(instance.Replace(name)); (d.Name == "database.*" || d.Name == "driver.*") && d.Name != name {
			t.Errorf("%s has no row of its own", name)
		}
	}
}

func TestTable_IsConsistent(t *testing.T) {
	x := newIndex()
	seen := map[string]bool{}
	for _, s := range Table() {
		for _, d := range s.Rows {
			if seen[d.Name] {
				t.Errorf("%s has two rows", d.Name)
			}
			seen[d.Name] = true
			checkRow(t, x, d)
		}
	}
}

func checkRow(t *testing.T, x index, d Definition) {
	t.Helper()
	if d.Default != "" {
		if err := d.check(d.Default); err != nil {
			t.Errorf("%s: its default: %v", d.Name, err)
		}
	}
	if len(d.Works) > 0 && !d.supportsValue(d.Default) {
		t.Errorf("%s: the default is unsupported, which the reference page cannot express", d.Name)
	}
	for _, w := range d.Works {
		if err := d.check(w); err != nil {
			t.Errorf("%s: works with %q: %v", d.Name, w, err)
		}
	}
	if (d.Type == Choice) != (d.Choices != nil) {
		t.Errorf("%s: choices and type do not agree", d.Name)
	}
	if d.Support != Supported && d.Note == "" {
		t.Errorf("%s: no reason given", d.Name)
	}
	for _, other := range []string{d.Excludes, today(d)} {
		if _, ok := x.find(other); other != "" && !ok {
			t.Errorf("%s names %s, which has no row", d.Name, other)
		}
	}
	if found, ok := x.find(instance.Replace(d.Name)); !ok || (found.Name != d.Name && !d.isPattern()) {
		t.Errorf("%s is shadowed by %q", d.Name, found.Name)
	}
}

func today(d Definition) string {
	if d.Support == Renamed {
		return d.Note
	}
	return ""
}
