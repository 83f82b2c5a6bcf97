package kafka

import (
	"context"
	"errors"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/sink/format"
	"cdcd/sink/target"
)

// TestTarget_RefusalIsRetryable rejects a request at each stage of a session.
func TestTarget_RefusalIsRetryable(t *testing.T) {
	f := func(atLeastOnce bool, key kmsg.Key) {
		t.Helper()
		cluster := fakeCluster(t)
		cluster.ControlKey(int16(key), func(r kmsg.Request) (kmsg.Response, error, bool) {
			cluster.KeepControl()
			resp := r.ResponseKind()
			switch resp := resp.(type) {
			case *kmsg.InitProducerIDResponse:
				resp.ErrorCode = kerr.TransactionalIDAuthorizationFailed.Code
			case *kmsg.CreateTopicsResponse:
				topic := r.(*kmsg.CreateTopicsRequest).Topics[0].Topic
				resp.Topics = []kmsg.CreateTopicsResponseTopic{{Topic: topic, ErrorCode: kerr.InvalidReplicationFactor.Code}}
			}
			return resp, nil, true
		})
		to := Target{TxnConfig: txnConfig(t, cluster.ListenAddrs()), AtLeastOnce: atLeastOnce}
		s, err := to.Open(t.Context(), target.Hooks{Health: func(error) {}})
		if err == nil {
			defer s.Close()
			err = s.Takeover(t.Context(), &raft{})
		}
		if err == nil {
			err = s.Append(t.Context(), batchOf(&format.Topic{Name: "t"}, "k", "v"))
		}
		classified, ok := errors.AsType[target.Error](err)
		if !ok {
			t.Fatalf("%s, at least once %v: not classified: %v", key.Name(), atLeastOnce, err)
		}
		if class, retry := classified.Retry(); class != "sink" || !retry {
			t.Errorf("%v: class %s, retry %v", err, class, retry)
		}
	}
	f(true, kmsg.InitProducerID)  // Open
	f(false, kmsg.CreateTopics)   // Open, for the state topic
	f(false, kmsg.InitProducerID) // Takeover
	f(true, kmsg.CreateTopics)    // Append
}

func TestDescribeFailure_Timeout(t *testing.T) {
	err := describeFailure(Failure{Op: "produce", Err: context.DeadlineExceeded})
	if want := "no response from Kafka to the produce request: context deadline exceeded"; err.Error() != want {
		t.Errorf("got %q, want %q", err, want)
	}
}
