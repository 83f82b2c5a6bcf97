package kafka

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
)

func (c *watchedConnector) addPartitions(t *testing.T) {
	t.Helper()
	req := &kmsg.CreatePartitionsRequest{Topics: []kmsg.CreatePartitionsRequestTopic{{Topic: c.topic.Name, Count: 3}}}
	resp, err := c.watch.k.client.do(t.Context(), 2, req)
	check(t, err)
	check(t, codeError(resp.(*kmsg.CreatePartitionsResponse).Topics[0].ErrorCode))
}

func TestWatch_AddedPartitions(t *testing.T) {
	for _, found := range []string{"in the background", "by a refresh", "by a lookup", "at the start"} {
		for empty, causes := range map[bool][]string{false: {causeKeysMoved}, true: nil} {
			inBothModes(t, fmt.Sprintf("%s/empty=%t", found, empty), func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
				t.Helper()
				if empty {
					check(t, fake.DeleteRecords("orders", 0, -1))
				}
				if found == "by a lookup" {
					c.stop(t)
					c.takeOver(t)
				}
				c.addPartitions(t)
				switch found {
				case "by a refresh":
					check(t, c.watch.k.refreshLeaders(t.Context()))
				case "by a lookup":
					check(t, c.sink.Append(t.Context(), batchOf(c.topic, "a", "1")))
				case "at the start":
					c.stop(t)
					c.open(t)
				default:
					virtual.Sleep(30 * time.Second)
				}
				c.expect(t, causes...)
				c.stop(t)
				c.takeOver(t)
				c.write(t, 1)
				c.expect(t, causes...)
			})
		}
	}
}
