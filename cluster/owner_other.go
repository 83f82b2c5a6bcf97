//go:build !unix

package cluster

// restoreOwner does nothing on platforms without Unix file ownership.
func restoreOwner(string) error { return nil }
