package failing

import "testing"

func TestSameName(t *testing.T) { t.Error("on purpose") }

func Testimony() {}
