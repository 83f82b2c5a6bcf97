package kafka

import (
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TestStateTopic_Wishes has a Kafka refuse what is not needed: the topic is made without it, and
// without a warning.
func TestStateTopic_Wishes(t *testing.T) {
	c := fakeCluster(t)
	wished := 0
	c.ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
		c.KeepControl()
		req := r.(*kmsg.CreateTopicsRequest)
		if !slices.ContainsFunc(req.Topics[0].Configs, func(c kmsg.CreateTopicsRequestTopicConfig) bool {
			return c.Name == "segment.bytes" || c.Name == compressionType
		}) {
			return nil, nil, false
		}
		wished++
		resp := req.ResponseKind().(*kmsg.CreateTopicsResponse)
		one := kmsg.NewCreateTopicsResponseTopic()
		one.Topic, one.ErrorCode = req.Topics[0].Topic, kerr.PolicyViolation.Code
		resp.Topics = append(resp.Topics, one)
		return resp, nil, true
	})
	openTxn(t, c.ListenAddrs(), func(c *TxnConfig) {
		c.Events.Failed = func(f Failure) { t.Errorf("a new topic counts as a failure: %+v", f) }
	})
	if wished != 1 {
		t.Errorf("wished for %d times", wished)
	}
}
