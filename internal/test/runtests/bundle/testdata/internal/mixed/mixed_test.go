package mixed

import (
	"os"
	"testing"
)

func TestMain(m *testing.M) {
	Prepared = true
	m.Run()
}

func TestSameName(t *testing.T) {
	if _, err := os.Stat("mixed.go"); err != nil {
		t.Error(err)
	}
}

func FuzzSeed(f *testing.F) {
	f.Add(1)
	f.Fuzz(func(*testing.T, int) {})
}
