package incremental

import (
	"context"

	"cdcd/internal/base/throttle"
	"cdcd/schema"
)

// isThrottled reports whether the next chunk must wait for the rate limit. If so, watchThrottle
// wakes the stream later. The wait precedes the chunk, because a started chunk tracks changed
// keys, and too many of them pause streaming.
func (e *Stream) isThrottled() bool {
	if !e.throttled && !e.cfg.Throttle.Ready() {
		e.throttled = true
		e.throttleWaits <- struct{}{} // cannot block: the previous request has been answered
	}
	return e.throttled
}

// watchThrottle waits for the rate limit on behalf of isThrottled, until ctx ends.
func (e *Stream) watchThrottle(ctx context.Context) {
	for {
		select {
		case <-e.throttleWaits:
			if _, err := e.cfg.Throttle.Acquire(ctx, 0, throttle.Usage{}, nil); err == nil {
				e.postTask(ctx, func() { e.throttled = false })
			}
		case <-ctx.Done():
			return
		}
	}
}

// reserveChunk returns the row limit of a table's next chunk, and its reservation.
func (e *Stream) reserveChunk(t *schema.Table) (rows int, g throttle.Grant) {
	rows, last := e.cfg.Rows, e.lastChunks[t.ID]
	if last.Bytes > 0 { // rows beyond maxChunkBytes would be transferred and then discarded
		rows = min(rows, max(1, maxChunkBytes*last.Rows/last.Bytes))
	}
	g = e.cfg.Throttle.Reserve(rows, last)
	if len(t.Key) == 0 { // all rows with the same surrogate key must fit in one chunk
		return e.cfg.Rows, g
	}
	return g.Rows, g
}

// usage returns the size of the chunk query's result, or zero if the query failed.
func (r *chunkResult) usage() throttle.Usage {
	if r.chunk == nil {
		return throttle.Usage{}
	}
	return r.chunk.Usage()
}
