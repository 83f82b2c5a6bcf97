package overview

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"cdcd/internal/base/panics"
	"cdcd/internal/health/status"
	"cdcd/offsets"
)

const (
	activityTimeout = time.Second
	// An activity is cached for activityCost per connector that is being viewed, which limits the
	// total rate of requests. The lifetime is between viewLifetime and maxActivityLifetime.
	activityCost        = 200 * time.Millisecond
	maxActivityLifetime = 10 * time.Second
)

// detailCache holds the costly parts of a detail while the connector is being viewed.
type detailCache struct {
	used time.Time // guarded by Board.mu

	mu          sync.Mutex // guards the fields below, and is held during a request
	definition  Definition
	revision    uint64
	activity    status.Activity
	fetched     time.Time
	node, state string // the connector's node and state when activity was fetched
	failure     string // why activity is outdated or empty, or ""

	verifications verificationCache
}

// Detail returns the status of a connector.
func (b *Board) Detail(ctx context.Context, name string) (d status.Detail, found bool) {
	r := b.read(ctx)
	i := slices.IndexFunc(r.overview.Connectors, func(s status.Summary) bool { return s.Name == name })
	if i < 0 {
		return d, false
	}
	o := observe(r.view, name)
	c, lifetime := b.findCache(name)
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fetched.IsZero() || c.revision < o.Revision {
		c.definition, c.revision = b.cluster.Definition(name)
	}
	var wg sync.WaitGroup
	isFinalized := r.view.Level >= offsets.Level4
	if isFinalized {
		wg.Go(func() { b.refreshVerifications(ctx, &c.verifications, r, o, lifetime) })
	}
	if time.Since(c.fetched) >= lifetime || c.node != o.Node || c.state != o.state {
		b.fetchActivity(ctx, c, o, liveNodes(r.view))
	}
	wg.Wait()
	d = status.Detail{
		Summary: r.overview.Connectors[i], Activity: c.activity, Time: r.overview.Time, Stale: cmp.Or(r.overview.Stale, c.failure),
		Position: o.Position, File: c.definition.File, Links: o.listLinks(c.definition), Marks: o.Marks, Unverified: o.Unverified, DeadLetters: o.DeadLetters,
		Setup: c.definition.Setup, Topics: b.cluster.Topics(name), Archive: o.describeArchive(),
	}
	if isFinalized {
		d.Verifications = new(c.verifications.list)
		if o.run.Verification != nil { // the progress of a long list is cached for longer
			d.Verifications.Summary = *o.run.Verification
		}
	}
	signals := b.cluster.Signals(name)
	d.Contracts, d.Snapshots = o.listContracts(c.definition, signals), o.completeSnapshots(d.Snapshots, signals)

	b.mu.Lock()
	defer b.mu.Unlock()
	if h := b.histories[name]; h != nil && b.details[name] == c {
		h.Errors = mergeErrors(d.Errors, h.Errors)
		d.History, d.Errors = h.listSamples(r.time), h.Errors
	}
	return d, true
}

func (b *Board) findCache(name string) (c *detailCache, lifetime time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if c = b.details[name]; c == nil {
		c = &detailCache{}
		b.details[name] = c
	}
	c.used = time.Now()
	return c, min(max(viewLifetime, time.Duration(len(b.details))*activityCost), maxActivityLifetime)
}

// fetchActivity asks the connector's node. If it has none, it asks all the given nodes, and uses the
// one that ran the connector last.
func (b *Board) fetchActivity(ctx context.Context, c *detailCache, o observation, nodes []string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), activityTimeout)
	defer cancel()
	if o.Node != "" {
		nodes = []string{o.Node}
	}
	responses, errs := make([]NodeActivity, len(nodes)), make([]error, len(nodes))
	var wg sync.WaitGroup
	for i, node := range nodes {
		wg.Go(func() {
			defer panics.Recover(ctx, &errs[i]) // the local node responds in this goroutine
			responses[i], errs[i] = b.cluster.Activity(ctx, node, o.name)
		})
	}
	wg.Wait()
	c.fetched, c.node, c.state, c.failure = time.Now(), o.Node, o.state, ""
	var newest uint64
	for i, r := range responses {
		if errs[i] != nil || r.Generation < newest {
			continue
		}
		c.activity, newest = r.Activity, r.Generation
		for j := range r.Errors {
			r.Errors[j].Node = nodes[i]
		}
	}
	if err := cmp.Or(errs...); err != nil && newest == 0 {
		c.failure = fmt.Sprintf("cannot read the table counts, snapshots and schema changes: %v", err)
	}
}
