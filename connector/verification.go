package connector

import (
	"context"

	"cdcd/event"
	"cdcd/internal/health/humanize"
	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// barrier adds the marks of a verification to the barrier of the stream.
func (c *Connector) barrier(ctx context.Context, r repair.BarrierRequest) (repair.BarrierResponse, error) {
	if err := c.markDifferences(ctx, r.Differences); err != nil {
		return repair.BarrierResponse{}, err
	}
	response, err := c.inbox.Barrier(ctx, r, func() event.State { return c.Status().State })
	if err != nil || !response.Reached || !r.Checkpoint {
		return response, err
	}
	if err := c.marks.Load(ctx); err != nil { // a previous owner may have added marks
		return response, err
	}
	response.Checkpoint, err = c.marks.Checkpoint(ctx)
	return response, err
}

func (c *Connector) markDifferences(ctx context.Context, all []repair.Difference) error {
	if len(all) == 0 {
		return nil
	}
	for _, d := range all {
		if d.Keys > 0 && !d.Output.IsAll() && !c.marks.IsUnknown(d.Output.Table) {
			c.marks.Add(mark.Cause{Reason: mark.Verify, Outputs: []mark.Output{d.Output}}, "a verification found a difference in "+humanize.Plural(int(d.Keys), "key"))
		}
	}
	return c.marks.Flush(ctx)
}
