package daemon

import "runtime/debug"

// release is the version number of this source tree. CHANGELOG.md lists its changes.
const release = "0.5.0-dev"

// Version returns the release and the commit that the Go toolchain recorded in the binary.
func Version() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return release
	}
	for _, s := range info.Settings {
		if s.Key == "vcs.revision" {
			return release + "+" + s.Value[:min(len(s.Value), 12)]
		}
	}
	return release
}
