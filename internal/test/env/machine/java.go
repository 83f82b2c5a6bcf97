package machine

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Java returns a string that identifies the Java installation. It serves as a cache key,
// because class archives work only with the JVM that created them.
func Java() string {
	path, err := exec.LookPath("java")
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	if err != nil {
		return err.Error()
	}
	info, err := os.Stat(path)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprint(path, " ", info.ModTime().UnixNano())
}
