package property

import (
	"strings"
	"testing"
)

// FuzzURLGuard checks that no login hides the literal password of a URL from [Mask].
func FuzzURLGuard(f *testing.F) {
	f.Add("svc@corp.example:", "")
	f.Add("name:12/", " ?#")
	f.Add("${env:A}:", "${env:B}")
	f.Fuzz(func(t *testing.T, before, after string) {
		const name, password = "value.converter.schema.registry.url", "SECRET"
		url := "http://user:" + before + password + after + "@host"
		if strings.Contains(before, "${") || strings.Contains(after, "${") || strings.Contains(url, referenceMarker) {
			_ = Mask(Map{name: url}) // a reference may enclose the password, or make it a user name
		} else if shown := Mask(Map{name: url})[name]; shown != mask {
			t.Errorf("shown as %q", shown)
		}
	})
}
