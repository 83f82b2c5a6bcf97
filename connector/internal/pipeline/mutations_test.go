package pipeline

import (
	"context"

	"cdcd/event"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/sink/format"
)

var _ = mutant.Replace(mutant.AheadPosition, (*pipeline).deliverChunk, func(p *pipeline, ctx context.Context, c *chunk) error {
	if c.commit != nil {
		if err := p.Sink.Commit(ctx, c.commit.state); err != nil {
			return err
		}
	}
	return p.deliverChunk(ctx, c)
})

var _ = mutant.Replace(mutant.AheadPosition, (*pipeline).commit, func(*pipeline, context.Context, event.State, bool) error { return nil })

var _ = mutant.Replace(mutant.Crashes, (*pipeline).encodeTask, func(p *pipeline, t *task, c *chunk) error {
	if t.rows != nil {
		end := len(c.batch.Records)
		switch t.rows.Table.ID.Name {
		case "panics":
			_ = c.batch.Records[end]
		case "kills":
			go func() { panic("outside of any recovery") }()
			select {}
		}
	}
	return p.encodeTask(t, c)
})

var _ = mutant.Replace(mutant.RepairOmitsTombstone, (*Repair).appendDelete, func(r *Repair, b *format.Batch, deletes []*event.Rows) error {
	from := len(b.Records)
	err := r.appendDelete(b, deletes)
	if n := len(b.Records); n > from+1 && b.Records[n-1].ValueLen < 0 {
		b.Records = b.Records[:n-1]
	}
	return err
})

var _ = mutant.Replace(mutant.RepairRefusesDeletes, (*Repair).appendDelete, func(*Repair, *format.Batch, []*event.Rows) error { return nil })
