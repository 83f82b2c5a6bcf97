// Package released builds the binary and the exported API of each earlier release, for
// compatibility tests. Both are built once from the git history of the checkout, and
// stored in the cache of package fetch.
package released
