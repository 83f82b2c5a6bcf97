package topic

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// ErrMissing means that a topic does not exist, and that the client has never seen it.
var ErrMissing = errors.New("the topic does not exist")

var (
	errRecreated  = errors.New("the topic was recreated during the verification; run the command again")
	errIncomplete = errors.New("the broker's response is incomplete")
)

// The special timestamps of a ListOffsets request.
const (
	latest   = -1
	earliest = -2
)

// Offsets holds an offset for each partition.
type Offsets []int64

// At returns a partition's offset, or 0 for a partition that was added later.
func (o Offsets) At(partition int32) int64 {
	if int(partition) < len(o) {
		return o[partition]
	}
	return 0
}

// Info describes a topic. The settings are zero without the ACL DescribeConfigs.
type Info struct {
	ID         [16]byte // zero before Kafka 2.8
	Start, End Offsets  // log start offsets and high watermarks

	Policy         string        // cleanup.policy
	Retention      time.Duration // negative if unlimited
	RetentionBytes int64         // negative if unlimited
}

// layout holds the topic metadata for Fetch requests.
type layout struct {
	id      [16]byte
	leaders []int32 // by partition
}

// Describe returns a topic's ID, offsets and settings.
func (c *Client) Describe(ctx context.Context, name string) (Info, error) {
	var info Info
	err := c.retryRequest(ctx, func(ctx context.Context) error {
		l, err := c.refreshLayout(ctx, name)
		if err != nil {
			return err
		}
		info.ID = l.id
		if info.Start, err = c.listOffsets(ctx, name, l, earliest); err != nil {
			return err
		}
		if info.End, err = c.listOffsets(ctx, name, l, latest); err != nil {
			return err
		}
		return c.loadSettings(ctx, name, &info)
	})
	if err != nil {
		return Info{}, fmt.Errorf("describe topic %s: %w", name, err)
	}
	return info, nil
}

// EndOffsets returns a topic's high watermarks. Unlike the last stable offsets, they include a
// committed transaction whose markers are still being written.
func (c *Client) EndOffsets(ctx context.Context, name string) (Offsets, error) {
	return c.OffsetsAt(ctx, name, latest)
}

// OffsetsAt returns each partition's first offset with a timestamp or a later one, or else its high watermark.
func (c *Client) OffsetsAt(ctx context.Context, name string, timestamp int64) (Offsets, error) {
	var offsets Offsets
	err := c.retryRequest(ctx, func(ctx context.Context) error {
		l, err := c.refreshLayout(ctx, name)
		if err == nil {
			offsets, err = c.listOffsets(ctx, name, l, timestamp)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list the offsets of topic %s: %w", name, err)
	}
	return offsets, nil
}

func (c *Client) cachedLayout(name string) layout {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.layouts[name]
}

func (c *Client) refreshLayout(ctx context.Context, name string) (layout, error) {
	request := kmsg.NewPtrMetadataRequest()
	request.Topics = []kmsg.MetadataRequestTopic{{Topic: &name}}
	response, err := request.RequestWith(ctx, c.kafka)
	if err != nil {
		return layout{}, err
	}
	if len(response.Brokers) == 0 || len(response.Topics) != 1 {
		return layout{}, errIncomplete // the broker is starting
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	t := response.Topics[0]
	previous, seen := c.layouts[name]
	switch err := kerr.ErrorForCode(t.ErrorCode); {
	case !seen && errors.Is(err, kerr.UnknownTopicOrPartition):
		return layout{}, ErrMissing
	case err != nil:
		return layout{}, err
	case seen && previous.id != t.TopicID:
		return layout{}, errRecreated
	case len(t.Partitions) < max(1, len(previous.leaders)):
		return layout{}, errIncomplete
	}
	l := layout{id: t.TopicID, leaders: make([]int32, len(t.Partitions))}
	for _, p := range t.Partitions {
		if uint(p.Partition) >= uint(len(l.leaders)) {
			return layout{}, errIncomplete
		}
		l.leaders[p.Partition] = p.Leader
	}
	c.layouts[name] = l
	return l, nil
}

func (c *Client) listOffsets(ctx context.Context, name string, l layout, timestamp int64) (offsets Offsets, err error) {
	if timestamp < 0 {
		offsets = slices.Repeat(Offsets{-1}, len(l.leaders))
	} else if offsets, err = c.listOffsets(ctx, name, l, latest); err != nil {
		return nil, err
	}
	t := kmsg.ListOffsetsRequestTopic{Topic: name}
	for i := range l.leaders {
		p := kmsg.NewListOffsetsRequestTopicPartition()
		p.Partition, p.Timestamp = int32(i), timestamp
		t.Partitions = append(t.Partitions, p)
	}
	request := kmsg.NewPtrListOffsetsRequest()
	request.Topics = append(request.Topics, t)
	response, err := request.RequestWith(ctx, c.kafka)
	if err != nil {
		return nil, err
	}
	for _, t := range response.Topics {
		for _, p := range t.Partitions {
			if err := kerr.ErrorForCode(p.ErrorCode); err != nil {
				return nil, fmt.Errorf("partition %d: %w", p.Partition, err)
			}
			if uint(p.Partition) < uint(len(offsets)) && p.Offset >= 0 {
				offsets[p.Partition] = p.Offset
			}
		}
	}
	if slices.Min(offsets) < 0 {
		return nil, errIncomplete
	}
	return offsets, nil
}

func (c *Client) loadSettings(ctx context.Context, name string, info *Info) error {
	request := kmsg.NewPtrDescribeConfigsRequest()
	request.Resources = []kmsg.DescribeConfigsRequestResource{{ResourceType: kmsg.ConfigResourceTypeTopic, ResourceName: name}}
	response, err := request.RequestWith(ctx, c.kafka)
	if err != nil {
		return err
	}
	settings := map[string]string{}
	for _, resource := range response.Resources {
		if err := kerr.ErrorForCode(resource.ErrorCode); err != nil && !errors.Is(err, kerr.TopicAuthorizationFailed) {
			return err
		}
		for _, s := range resource.Configs {
			if s.Value != nil {
				settings[s.Name] = *s.Value
			}
		}
	}
	info.Policy = settings["cleanup.policy"]
	info.RetentionBytes, _ = strconv.ParseInt(settings["retention.bytes"], 10, 64) // zero if absent
	millis, _ := strconv.ParseInt(settings["retention.ms"], 10, 64)
	info.Retention = time.Duration(min(millis, math.MaxInt64/int64(time.Millisecond))) * time.Millisecond
	return nil
}
