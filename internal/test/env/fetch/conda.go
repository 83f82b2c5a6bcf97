package fetch

import "context"

// Conda installs conda-forge packages, given as name=version, into dir, which must not exist.
// The programs are in dir/bin. In a cache item they must not depend on that path, which changes.
func Conda(ctx context.Context, dir string, packages ...string) error {
	if err := requireCommands("micromamba", "micromamba"); err != nil {
		return err
	}
	args := []string{"create", "--yes", "--quiet", "--prefix", dir, "--override-channels", "--channel", "conda-forge"}
	return runCommand(ctx, "", "micromamba", append(args, packages...)...)
}
