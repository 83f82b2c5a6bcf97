//go:build !(linux || darwin || freebsd)

package archiver

import "errors"

func diskSpace(string) (free, total uint64, err error) {
	return 0, 0, errors.New("unsupported on this operating system; use an S3 store")
}
