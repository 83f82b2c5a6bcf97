package packaging

import (
	"crypto/sha256"
	"fmt"
	"os"
	"testing"
)

// TestConffile_IsUnchanged keeps upgrades unattended. Every installed cdcd.yaml is modified, if
// only by its token, so dpkg would prompt after any change to the packaged file.
func TestConffile_IsUnchanged(t *testing.T) {
	text, err := os.ReadFile(checkout + "/deploy/package/cdcd.yaml")
	if got := fmt.Sprintf("%x", sha256.Sum256(text)); err != nil || got != "dad65d8837d1cbbe6f37297c1213dedd9ef7de8800ca6e4c092264968ff5e70b" {
		t.Errorf("deploy/package/cdcd.yaml differs from release 0.2: SHA-256 %s, %v", got, err)
	}
}
