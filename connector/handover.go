package connector

import (
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// handover filters the binlog stream after a resumed snapshot. Such a snapshot reads its rows
// in several consistent read views, but the stream starts at the position of the first view.
// Rows from later views may therefore already contain some of the streamed changes. handover
// skips those changes.
type handover struct {
	Source
	dial func(context.Context) (*source.Server, error) // connects to the server to compare row keys

	// verify is called before each item until the stream has passed the views.
	verify func(context.Context) error

	outputs *publish.Outputs
	keys    *publish.KeyWatch
	initial snapshot.OutputsFunc // the outputs that received the snapshot

	// progress describes the finished snapshot. It is nil once the stream has passed the binlog
	// positions of all its read views.
	progress *event.Progress
	covers   []binlog.ExecutedSet // the transactions visible in each read view
	ends     []binlog.ExecutedSet // covers, and the transactions whose rows the snapshot has omitted
	tables   map[schema.ID][]event.Part
	// inView[i] reports whether the current transaction was visible in the snapshot's read view
	// i.
	inView []bool
	server *source.Server
	ready  []event.Item
}

// newHandover wraps a binlog stream so that it skips changes that the finished snapshot already
// contains. p describes that snapshot.
func newHandover(stream Source, p *event.Progress, dial func(context.Context) (*source.Server, error)) (*handover, error) {
	h := &handover{Source: stream, dial: dial, progress: p, tables: map[schema.ID][]event.Part{}}
	for _, v := range p.Views {
		c, err := binlog.NewCover(v.Low)
		if err != nil {
			return nil, err
		}
		h.covers, h.ends = append(h.covers, c), append(h.ends, c)
		if v.Omitted == nil || v.Window == "" {
			continue
		}
		if c, err = binlog.NewCover(event.Position{Flavor: v.Low.Flavor, GTIDs: event.GTIDText(v.Window)}); err != nil {
			return nil, err
		}
		h.ends = append(h.ends, c)
	}
	for _, t := range p.Tables {
		h.tables[t.ID] = t.Parts
		if p.Replay {
			h.tables[t.ID] = []event.Part{{}} // the first view contains no streamed change
		}
	}
	return h, nil
}

// Next implements [Source].
func (h *handover) Next(ctx context.Context) (event.Item, error) {
	for len(h.ready) == 0 {
		item, err := h.Source.Next(ctx)
		if err != nil || h.progress == nil {
			return item, err
		}
		if err := h.verify(ctx); err != nil {
			return nil, err
		}
		if err := h.handleItem(ctx, item); err != nil {
			return nil, err
		}
	}
	item := h.ready[0]
	h.ready = h.ready[1:]
	return item, nil
}

// Poll implements [event.Poller]. It returns no item while changes are still being deduplicated
// against the snapshot, so the caller uses Next.
func (h *handover) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if h.progress != nil || len(h.ready) > 0 {
		return nil, false, nil
	}
	return event.Poll(ctx, h.Source, deadline)
}

func (h *handover) handleItem(ctx context.Context, item event.Item) error {
	switch i := item.(type) {
	case *event.Rows:
		return h.filterRows(ctx, i)
	case event.Begin:
		if err := h.beginTransaction(i.Group()); err != nil {
			return err
		}
	case event.DDL:
		for _, ch := range i.Changes {
			if parts, ok := h.tables[ch.Previous]; ok && ch.Kind == schema.Renamed {
				h.tables[ch.ID] = parts
			}
		}
	case event.Commit:
		if err := h.finishIfPassed(i.Position); err != nil {
			return err
		}
		i.Snapshot, h.inView = h.progress, nil
		item = i
	}
	h.ready = append(h.ready, item)
	return nil
}

// beginTransaction sets h.inView to indicate which of the snapshot's read views already contain
// the transaction with the given ID.
func (h *handover) beginTransaction(group string) error {
	h.inView = make([]bool, len(h.covers))
	for i, c := range h.covers {
		var err error
		if h.inView[i], err = c.Has(group); err != nil {
			return err
		}
	}
	return nil
}

func (h *handover) filterRows(ctx context.Context, r *event.Rows) error {
	parts, ok := h.tables[r.Table.ID]
	switch {
	case !ok || !slices.Contains(h.inView, true):
		h.ready = append(h.ready, r)
		return nil
	case r.Op == event.Read:
		// A later change of these moved rows may be skipped. They moved before the initial snapshot
		// ended, so no later snapshot misses them.
		return nil
	}
	outputs, err := h.outputs.All(r.Table)
	if err != nil {
		return err
	}
	all := outputs.All()
	for i, o := range all {
		rest, err := h.remainingRows(ctx, snapshot.ChangeFilter{Parts: parts, Views: h.inView}, r, o)
		if err != nil {
			return err
		}
		for _, r := range rest {
			r.Secondary = r.Secondary || i < len(all)-1
			h.ready = append(h.ready, r)
		}
	}
	return nil
}

// remainingRows returns the changes in r that an output needs after the snapshot.
func (h *handover) remainingRows(ctx context.Context, filter snapshot.ChangeFilter, r *event.Rows, o snapshot.Output) ([]*event.Rows, error) {
	if o.Name != "" {
		r = o.CopyRows(r)
		received, err := h.initial(r.Table)
		if err != nil {
			return nil, err
		}
		if !slices.ContainsFunc(*received, func(other snapshot.Output) bool { return other.Name == o.Name }) {
			return []*event.Rows{r}, nil
		}
	}
	lacksRanges := len(filter.Parts) == 1 && filter.Parts[0].View == 0
	if lacksRanges && (o.Name != "" || o.Encode != nil) {
		// The actual ranges are unknown, so a row may have moved between any two views.
		filter.Parts = []event.Part{{}, {View: len(filter.Views) - 1}}
		return filter.Replay(r, o)
	}
	if !h.outputs.HasTableKey(r.Table, o.Name) {
		return filter.Replay(r, o)
	}
	rest, err := filter.RestFor(ctx, h.openSession, r, o)
	if !o.IsContract() && filter.IsMixed() {
		for _, r := range rest {
			h.keys.CheckStreamed(r)
		}
	}
	return rest, err
}

func (h *handover) openSession(ctx context.Context) (snapshot.Session, error) {
	if h.server == nil {
		var err error
		if h.server, err = h.dial(ctx); err != nil {
			return nil, err
		}
	}
	return h.server, nil
}

// finishIfPassed stops the deduplication once p is past the binlog position of every read view
// of the snapshot, and past the changes whose rows it has omitted.
func (h *handover) finishIfPassed(p event.Position) error {
	for _, c := range h.ends {
		if done, err := c.PassedBy(p); !done || err != nil {
			return err
		}
	}
	h.progress = nil
	return nil
}

// Close ends the stream.
func (h *handover) Close() error {
	err := h.Source.Close()
	if h.server != nil {
		err = errors.Join(err, h.server.Close())
	}
	return err
}
