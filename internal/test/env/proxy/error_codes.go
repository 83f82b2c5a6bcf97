package proxy

import (
	"slices"
	"sync"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// writeAPIs are the Kafka APIs for which the proxy counts the error codes in responses.
var writeAPIs = []kmsg.Key{kmsg.Produce, kmsg.EndTxn}

// errorCounts counts the error codes in responses. The zero value is ready to use.
type errorCounts struct {
	mu   sync.Mutex // guards seen
	seen map[apiError]int
}

type apiError struct {
	key  kmsg.Key
	code int16
}

// Refusals counts the responses to a Kafka API that contained any of the given error codes.
// Only Produce and EndTxn are supported. For Produce, each partition counts separately. A
// response is counted when it reaches the proxy, even if the client has disconnected.
func (k *Kafka) Refusals(key kmsg.Key, codes ...int16) int {
	k.errorCounts.mu.Lock()
	defer k.errorCounts.mu.Unlock()
	n := 0
	for r, seen := range k.errorCounts.seen {
		if r.key == key && slices.Contains(codes, r.code) {
			n += seen
		}
	}
	return n
}

// countErrors counts the error codes in a response.
func (r *errorCounts) countErrors(c call, frame []byte) error {
	if !slices.Contains(writeAPIs, c.key) {
		return nil
	}
	resp, _, err := c.decodeResponse(frame)
	if err != nil {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.seen == nil {
		r.seen = map[apiError]int{}
	}
	for _, code := range errorCodes(resp) {
		if code != 0 {
			r.seen[apiError{c.key, code}]++
		}
	}
	return nil
}

func errorCodes(resp kmsg.Response) (all []int16) {
	switch r := resp.(type) {
	case *kmsg.EndTxnResponse:
		all = append(all, r.ErrorCode)
	case *kmsg.ProduceResponse:
		for _, topic := range r.Topics {
			for _, p := range topic.Partitions {
				all = append(all, p.ErrorCode)
			}
		}
	}
	return all
}
