package kafka

import (
	"errors"
	"io"
	"os"
	"syscall"

	"cdcd/internal/problem"
)

const (
	// minRequestLimit is the lower bound for the Produce request size limit. A request this
	// small is far below any broker's limit, so a failure must have another cause.
	minRequestLimit = 64 << 10

	// These are the bounds on how many requests must succeed before a lowered request size
	// limit is raised again. The required count doubles each time the limit is lowered. A
	// broker that drops large requests therefore receives them less and less often.
	minGrowAfter = 16
	maxGrowAfter = 4096
)

// lowerLimit halves the Produce request size limit after requests of the given size failed.
func (s *sender) lowerLimit(size int) {
	if size <= minRequestLimit {
		return
	}
	s.maxBytes = min(s.maxBytes, max(size/2, minRequestLimit))
	s.succeeded, s.growAfter = 0, min(max(2*s.growAfter, minGrowAfter), maxGrowAfter)
}

// raiseLimit counts a successful request. After enough of them it doubles the request size
// limit, up to Config.MaxRequestBytes.
func (s *sender) raiseLimit() {
	if s.succeeded++; s.succeeded >= s.growAfter {
		s.succeeded, s.maxBytes = 0, min(2*s.maxBytes, s.k.cfg.MaxRequestBytes)
	}
}

// maxDisconnects is the number of consecutive disconnects after which the request size is
// reduced.
const maxDisconnects = 3

// adjustRequestLimit halves the request size after repeated disconnects, because some brokers
// close the connection on large requests. A request always contains at least one batch. It
// returns r's error, with a hint added after repeated disconnects.
func (s *sender) adjustRequestLimit(r *produceRequest) error {
	err := r.err
	if err == nil {
		s.raiseLimit()
	}
	if r.sent && errors.Is(err, os.ErrDeadlineExceeded) {
		s.lowerLimit(r.size) // the link may be too slow for this size
	}
	if !r.sent || (!errors.Is(err, io.EOF) && !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE)) {
		s.disconnects = 0
		return err
	}
	if s.disconnects++; s.disconnects < maxDisconnects {
		return err
	}
	if s.disconnects%maxDisconnects == 0 {
		s.lowerLimit(r.size)
	}
	return problem.Errorf("kafka.request-size", "%w, on a request of %d bytes (partitions: %d); if the broker's limit is smaller, lower producer.override.max.request.size and producer.override.batch.size",
		err, r.size, len(r.writes))
}
