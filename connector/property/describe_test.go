package property

import (
	"strings"
	"testing"
)

// TestDescribe_EveryProperty: each that has an effect is explained, once.
func TestDescribe_EveryProperty(t *testing.T) {
	seen, x := map[string]bool{}, tableIndex()
	for _, d := range Describe() {
		if seen[d.Name] || d.Name == "" {
			t.Errorf("%q comes twice, or has no row", d.Name)
		}
		seen[d.Name] = true
		if d.Text == "" || !strings.HasSuffix(d.Text, ".") || strings.Contains(d.Text, "..") || strings.Contains(d.Text, "](") {
			t.Errorf("%s: %q", d.Name, d.Text)
		}
	}
	for name, d := range x.exact {
		named := strings.Contains(name, ".converter.") || name == "database.allowPublicKeyRetrieval" || d.Note == driverAlias
		if d.Support == Supported && !named && !seen[name] {
			t.Errorf("%s is in no group", name)
		}
	}
}

// TestTable_Descriptions checks that every property with an effect, and each of its choices, is explained.
func TestTable_Descriptions(t *testing.T) {
	for name, d := range rowsByName() {
		if displayedSupport(d) != Supported {
			continue
		}
		text := d.Note
		if isConverterClass(d) {
			text = d.purpose
		}
		if len(strings.Fields(text)) < 3 || !strings.HasSuffix(text, ".") || strings.Contains(text, "\n") {
			t.Errorf("%s: add doc(…) with one line that explains the property and ends in a full stop; got %q", name, text)
		}
		for _, choice := range d.Choices {
			if !strings.Contains(text, code(choice)) {
				t.Errorf("%s: the description does not explain %s", name, code(choice))
			}
		}
	}
}
