package message

import "testing"

func TestCommand(t *testing.T) {
	for want, got := range map[string]string{
		"cdcd status shop":                    Command("status", "", "shop"),
		"cdcd verify 'my shop' d.t --repair":  Command("verify", "--repair", "my shop", "d.t"),
		"cdcd verify --repair -- shop -d.t":   Command("verify", "--repair", "shop", "-d.t"),
		"cdcd connectors resume -- '-a shop'": Command("connectors resume", "", "-a shop"),
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
