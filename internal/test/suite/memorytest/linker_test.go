package memorytest

import (
	"bytes"
	"os"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// If any package looks up methods by reflection, the linker keeps all exported methods, and every
// node uses more memory. cdcd imports text/template, but never executes a template.
func TestBinary_UnusedMethodsAreRemoved(t *testing.T) {
	path, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	binary, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(binary, []byte("text/template.(*state).evalField")) {
		t.Error("the linker kept unused methods; search the output of go build -ldflags=-dumpdep for ReflectMethod")
	}
}
