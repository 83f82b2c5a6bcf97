package machine

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Java tells one Java from the next: its classes fit no other.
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
