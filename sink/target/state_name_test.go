package target

import (
	"strings"
	"testing"
)

func TestStateTopic(t *testing.T) {
	f := func(connector, want string) {
		t.Helper()
		if got := StateTopic(connector); got != want || len(got) > maxTopic || !topicName.MatchString(got) {
			t.Errorf("%q: got %s, want %s", connector, got, want)
		}
	}
	for _, name := range []string{"shop", "a.b_c-D9", "..", strings.Repeat("x", maxTopic-len(statePrefix))} {
		f(name, "__cdcd-state-"+name) // as ever
	}
	f("my shop", "__cdcd-state-my-shop-21e023186c79473d1cbb8d496929bcf1")
	f("my_shöp/", "__cdcd-state-my-sh-p-53d9c8e219441e0d8de28fb752e9c422")
	f("注文", "__cdcd-state--266125ddb97f1877b7dbff6bf88d9d0d")
	f(strings.Repeat("x", maxTopic-len(statePrefix)+1), "__cdcd-state-"+strings.Repeat("x", maxReadable)+"-5d662be77159c496ab42dfd03f7e8da4")
}
