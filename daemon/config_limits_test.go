package daemon

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestLoadConfig_YAMLLimits(t *testing.T) {
	aliases := "kafka:\n  l0: &l0 x\n"
	for i := 1; i <= 6; i++ {
		aliases += fmt.Sprintf("  l%d: &l%[1]d [%s]\n", i, strings.Repeat(fmt.Sprintf("*l%d, ", i-1), 10))
	}
	for want, text := range map[string]string{
		"line 8 exceeds the limit of 500000 nodes": aliases,
		"line 1 exceeds the limit of 100 levels":   "kafka: " + strings.Repeat("[", 5000),
	} {
		path := filepath.Join(t.TempDir(), "cdcd.yaml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := LoadConfig(path); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %.200v, want %q", err, want)
		}
	}
}

func TestValidate_LongNames(t *testing.T) {
	for length, want := range map[int]int{255: 0, 256: 2} {
		var c Config
		c.Node.ID, c.Cluster.Name = strings.Repeat("n", length), strings.Repeat("c", length)
		if err := c.validate(); strings.Count(err.Error(), "longer than 255 bytes") != want {
			t.Errorf("%d bytes: %v", length, err)
		}
	}
}
