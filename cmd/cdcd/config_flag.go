package main

import (
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/pflag"
)

const (
	localConfig  = "cdcd.yaml"
	systemConfig = "/etc/cdcd/cdcd.yaml" // installed by the Linux packages
)

// addConfigFlag adds --config to a command that inspects or controls an existing node.
func addConfigFlag(flags *pflag.FlagSet, path *string) {
	flags.StringVar(path, "config", "", "configuration file of a node on this machine (default: ./"+localConfig+", then "+systemConfig+")")
	*path = chooseConfig(localConfig, systemConfig)
}

// chooseConfig returns the default for --config: the local file if it exists, or else the
// system-wide file. If neither exists, it returns the local path. An inaccessible system-wide
// file counts as existing, so that the user sees the permission error.
func chooseConfig(local, system string) string {
	if _, err := os.Lstat(local); err == nil {
		return local
	}
	if _, err := os.Lstat(system); errors.Is(err, fs.ErrNotExist) {
		return local
	}
	return system
}
