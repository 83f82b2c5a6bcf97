// Package newfile creates configuration files that the daemon can read, without replacing any.
//
// If root creates a file for an existing cdcd.yaml, it gets that file's owner and group, because
// the daemon is not root. With a package, the daemon reads its files through their group.
package newfile
