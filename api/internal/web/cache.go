package web

import (
	"maps"
	"slices"
	"sync"
	"time"

	"cdcd/api/internal/web/view"
	"cdcd/internal/health/status"
)

const (
	// A page's lifetime grows with the number of cached pages, which limits the total rate of
	// rendering. With fewer than 20, it is shorter than the browser's refresh interval.
	lifetimePerPage = 100 * time.Millisecond
	minPageLifetime = 500 * time.Millisecond
	maxPageLifetime = 5 * time.Second

	maxCachedPages     = 128
	maxCachedPageBytes = 256 << 10
)

// pageCache holds recently rendered pages by user and URL. The zero value is empty.
type pageCache struct {
	mu    sync.Mutex
	pages map[view.Page]cachedPage
}

type cachedPage struct {
	state    pageState
	rendered time.Time
	document []byte
}

// pageState is the data whose changes must appear immediately.
type pageState struct {
	stale      string
	outcome    view.Outcome
	nodes      []status.Node
	connectors []status.Summary
}

// equal ignores figures such as the lag, which change all the time.
func (s pageState) equal(other pageState) bool {
	return s.stale == other.stale && s.outcome == other.outcome &&
		slices.EqualFunc(s.nodes, other.nodes, func(a, b status.Node) bool { return a.Health == b.Health && a.State == b.State }) &&
		slices.EqualFunc(s.connectors, other.connectors, func(a, b status.Summary) bool {
			return a.Name == b.Name && a.Health == b.Health && a.State == b.State && a.Target == b.Target
		})
}

// load returns the cached page if it is recent and has the same state. Otherwise it calls render.
func (c *pageCache) load(key view.Page, state pageState, render func() []byte) []byte {
	c.mu.Lock()
	page, count := c.pages[key], len(c.pages)
	c.mu.Unlock()
	lifetime := min(max(time.Duration(count)*lifetimePerPage, minPageLifetime), maxPageLifetime)
	if time.Since(page.rendered) >= lifetime || !page.state.equal(state) {
		page = cachedPage{state, time.Now(), render()}
		c.store(key, page)
	}
	return page.document
}

func (c *pageCache) store(key view.Page, page cachedPage) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pages == nil {
		c.pages = map[view.Page]cachedPage{}
	}
	// An expired page still counts toward the lifetime until its next refresh is overdue.
	maps.DeleteFunc(c.pages, func(k view.Page, p cachedPage) bool {
		return k == key || page.rendered.Sub(p.rendered) > 2*maxPageLifetime
	})
	if len(c.pages) < maxCachedPages && len(key.URL)+len(page.document) <= maxCachedPageBytes {
		c.pages[key] = page
	}
}
