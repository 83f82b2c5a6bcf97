package kafkatest

import (
	"context"
	"fmt"
	"slices"

	"cdcd/internal/test/env/wait"

	"github.com/twmb/franz-go/pkg/kadm"
)

// Delete deletes topics and waits until the cluster no longer lists them.
func (c *Cluster) Delete(ctx context.Context, topics ...string) error {
	return c.withAdmin(ctx, func(ctx context.Context, a *kadm.Client) error {
		if _, err := a.DeleteTopics(ctx, topics...); err != nil {
			return fmt.Errorf("delete topics %v: %w", topics, err)
		}
		return wait.Retry(ctx, func() error {
			left, err := a.ListTopics(ctx)
			if err == nil && slices.ContainsFunc(topics, left.Has) {
				err = fmt.Errorf("at least one of the topics %v still exists", topics)
			}
			return err
		})
	})
}
