package property

import (
	"encoding/json"
	"maps"
	"testing"
)

func TestMap(t *testing.T) {
	f := func(text string, want Map) {
		t.Helper()
		var m Map
		if err := json.Unmarshal([]byte(text), &m); (err != nil) != (want == nil) || (!maps.Equal(m, want) && want != nil) {
			t.Errorf("%s: got %v, %v", text, m, err)
		}
	}
	f(`{}`, Map{})
	f(`{"a": "b", "n": 3306, "t": true, "x": null, "e": ""}`, Map{"a": "b", "n": "3306", "t": "true", "e": ""})
	f(`{"a": "\u00e9"}`, Map{"a": "é"})
	f(`{"a": {"b": 1}}`, nil)
	f(`{"a": [1]}`, nil)
	f(`[]`, nil)
	var m Map
	err := json.Unmarshal([]byte(`{"column.mask.hash.MD5.with.salt.`+hidden+`": []}`), &m)
	if want := "column.mask.hash.MD5.with.salt.********: want a comma-separated string, not a list"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
}
