package mysqltest

import (
	"context"

	"cdcd/internal/test/env/fetch"
)

// Fetch downloads and initialises a local server and its mysqlbinlog, unless they are cached.
// It returns the package name and version.
func Fetch(ctx context.Context, v Version) (string, error) {
	spec, err := lookupSpec(v)
	if err != nil {
		return "", err
	}
	p, err := spec.dist.fetchPrograms(ctx, fetch.Announce)
	if err != nil {
		return "", err
	}
	if _, err = p.dataTemplate(ctx); err != nil {
		return p.Got, err
	}
	_, err = spec.dist.fetchTools(ctx)
	return p.Got, err
}

// Rare reports whether tests start this version only if CDCD_TEST_ALL is set.
func Rare(v Version) bool {
	spec, err := lookupSpec(v)
	return err == nil && spec.rare
}
