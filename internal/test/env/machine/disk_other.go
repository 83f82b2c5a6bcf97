//go:build !linux

package machine

import "errors"

var errNoSmallDisk = errors.New("mounting a tmpfs requires Linux")

// MountSmall returns an error, because it requires Linux.
func MountSmall(string, int) (unmount func() error, err error) { return nil, errNoSmallDisk }

// FillDisk returns an error, because it requires Linux.
func FillDisk(string) error { return errNoSmallDisk }
