package property

import "testing"

func TestParseRewrite(t *testing.T) {
	if r, err := ParseRewrite(`(.*)_\d`, "$1"); err != nil || r.Apply("t_1") != "t" {
		t.Errorf("got %v, %v", r, err)
	}
}
