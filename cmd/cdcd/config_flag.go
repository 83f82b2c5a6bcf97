package main

import (
	"errors"
	"io/fs"
	"os"

	"github.com/spf13/pflag"
)

const (
	localConfig  = "cdcd.yaml"
	systemConfig = "/etc/cdcd/cdcd.yaml" // installed by the packages
)

// addConfigFlag adds --config to a command that inspects or controls an existing node.
func addConfigFlag(flags *pflag.FlagSet, path *string) {
	flags.StringVar(path, "config", "", "configuration file of a node on this machine (default: ./"+localConfig+", then "+systemConfig+")")
	*path = chooseConfig(localConfig, systemConfig)
}

// chooseConfig returns system if it exists and local does not. An inaccessible file counts as
// existing, so that the user sees the permission error.
func chooseConfig(local, system string) string {
	missing := func(path string) bool {
		_, err := os.Lstat(path)
		return errors.Is(err, fs.ErrNotExist)
	}
	if missing(local) && !missing(system) {
		return system
	}
	return local
}
