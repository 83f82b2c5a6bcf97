package machine

import (
	"os"
	"os/exec"
)

// StartLogged is like [Start], and appends the command's output to the file at path.
func StartLogged(cmd *exec.Cmd, path string) (*Process, error) {
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return nil, err
	}
	defer func() { _ = log.Close() }()
	cmd.Stdout, cmd.Stderr = log, log
	return Start(cmd)
}

// LogTail returns the last 8 KiB of the file at path, or "" if it is unreadable.
func LogTail(path string) string {
	text, _ := os.ReadFile(path)
	return string(text[max(0, len(text)-8<<10):])
}
