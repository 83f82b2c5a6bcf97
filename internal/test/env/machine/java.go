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

// QuickJVM returns the options that minimize the CPU time of a short-lived JVM, followed by more.
func QuickJVM(more ...string) []string {
	return append([]string{
		"-XX:+IgnoreUnrecognizedVMOptions", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData", "-XX:+UseTransparentHugePages",
		"-XX:MetaspaceSize=256m", // no full collections while classes load
		"-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote",
	}, more...)
}
