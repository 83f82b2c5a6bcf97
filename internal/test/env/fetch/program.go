package fetch

import (
	"fmt"
	"path/filepath"
)

// DebianProgram returns the command line that runs a program that [Debian] unpacked into dir,
// with the unpacked C library instead of the machine's.
func DebianProgram(dir, program string, args ...string) ([]string, error) {
	loaders, err := filepath.Glob(filepath.Join(dir, "usr", "lib", "*-linux-gnu", "ld-linux*"))
	if err != nil {
		return nil, err
	}
	if len(loaders) == 0 {
		return nil, fmt.Errorf("%s contains no dynamic loader", dir)
	}
	return append([]string{loaders[0], "--library-path", filepath.Dir(loaders[0]), filepath.Join(dir, "usr", "bin", program)}, args...), nil
}
