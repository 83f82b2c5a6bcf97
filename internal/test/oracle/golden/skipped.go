package golden

import "testing"

// Left lists the recorded Debezium cases that tests skip because cdcd does not reproduce them.
// It maps the case name to the reason.
var Left = map[string]string{
	"zerofill_snapshot_crash": "Debezium's task crashed during the snapshot",
}

// Each runs f as a subtest for each named case, and skips the cases in [Left].
func Each(t *testing.T, names []string, f func(t *testing.T, c *Case)) {
	t.Helper()
	for _, name := range names {
		t.Run(name, func(t *testing.T) {
			if reason, ok := Left[name]; ok {
				t.Skip("not in this release: " + reason)
			}
			c, err := Load(name)
			if err != nil {
				t.Fatal(err)
			}
			f(t, c)
		})
	}
}
