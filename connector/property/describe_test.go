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
	purpose := propertyPurposes()
	for name, d := range x.exact {
		named := strings.Contains(name, ".converter.") || name == "database.allowPublicKeyRetrieval" || d.Note == driverAlias
		if d.Support == Supported && !named && (!seen[name] || purpose[name] == "") {
			t.Errorf("%s is not described", name)
		}
	}
	for name := range purpose {
		if !seen[name] {
			t.Errorf("%s has a purpose, and is in no group", name)
		}
	}
}
