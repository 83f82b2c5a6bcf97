package main

import (
	"context"
	"fmt"
	"slices"
	"syscall"

	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/runtests/bundle"
)

// minBundled is the number of packages from which one shared binary saves time.
const minBundled = 20

// buildBundle links the unit tests of make test into one binary. If that fails, the binary is
// empty, so that go test runs the packages that do build.
func (r runner) buildBundle(ctx context.Context, jobs []job) bundle.Binary {
	if r.tier != coreTier || r.only != "" || len(jobs) < minBundled {
		return bundle.Binary{}
	}
	var importPaths []string
	for _, j := range jobs {
		if !j.isSuite() {
			importPaths = append(importPaths, j.ImportPath)
		}
	}
	b, err := bundle.Build(ctx, r.dir, importPaths)
	if err != nil && ctx.Err() == nil {
		_, _ = fmt.Fprintf(r.out, "# cannot bundle the tests, so each package is built separately: %v\n", err)
	}
	return b
}

// runBundled runs the jobs that the binary contains.
func (r runner) runBundled(ctx context.Context, b bundle.Binary, jobs []job, log *eventLog) error {
	var running errgroup.Group
	running.SetLimit(r.procs)
	for _, j := range jobs {
		if b.Contains(j.ImportPath) {
			running.Go(func() error {
				cmd := b.Command(ctx, j.ImportPath, r.testEnv(), slices.Concat(r.testFlags(), j.flags))
				return runLogged(cmd, syscall.SIGTERM, log) // test2json and its child ignore SIGINT
			})
		}
	}
	return running.Wait()
}
