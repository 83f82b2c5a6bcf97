package kafkatest_test

import (
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/kafkatest"
)

// TestCreate_BrokerNotHeard: a broker that the controller has not heard for a moment is
// waited for, and another refusal is told.
func TestCreate_BrokerNotHeard(t *testing.T) {
	c := kafkatest.Fake(t)
	refuse := func(err *kerr.Error) {
		c.Fake().ControlKey(int16(kmsg.CreateTopics), func(r kmsg.Request) (kmsg.Response, error, bool) {
			resp := r.ResponseKind().(*kmsg.CreateTopicsResponse)
			topic := kmsg.NewCreateTopicsResponseTopic()
			topic.Topic, topic.ErrorCode = "rows", err.Code
			resp.Topics = append(resp.Topics, topic)
			return resp, nil, true
		})
	}
	refuse(kerr.InvalidReplicationFactor)
	c.CreateTopic(t, "rows", 1, nil)
	refuse(kerr.PolicyViolation)
	if err := c.Create(t.Context(), "others", 1, nil); err == nil {
		t.Error("a refusal is not told")
	}
}
