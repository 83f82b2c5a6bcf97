package published

import "testing"

func TestCheckKey_DetectsFaults(t *testing.T) {
	one, two := image{row: row{Version: 1}}, image{row: row{Version: 2}}
	created, updated, snapshot := value{Type: "Created", Data: one}, value{"Updated", one, two}, value{Type: "Snapshot", Data: one}
	for name, c := range map[string]struct {
		got   []value
		first int
		valid bool
	}{
		"complete":       {[]value{created, updated}, 0, true},
		"backfilled":     {[]value{snapshot, updated}, 2, true},
		"lost":           {[]value{created}, 0, false},
		"duplicate":      {[]value{created, updated, updated}, 0, false},
		"reordered":      {[]value{updated, created}, 0, false},
		"two snapshots":  {[]value{snapshot, snapshot, updated}, 2, false},
		"stale snapshot": {[]value{updated, snapshot}, 2, false},
		"no snapshot":    {nil, 3, false},
	} {
		if err := checkKey(c.got, []expectedRecord{{created, 1}, {updated, 2}}, c.first, true); (err == nil) != c.valid {
			t.Errorf("%s: %v", name, err)
		}
	}
}
