package kafka

const (
	// minRequestLimit is far below any broker's limit. A smaller request is not lost
	// because of its size.
	minRequestLimit = 64 << 10

	// A lowered limit doubles after this many successful requests. The count starts at the
	// minimum and doubles each time the limit is lowered, so that a broker with a real
	// limit is rarely probed.
	minGrowAfter = 16
	maxGrowAfter = 4096
)

// lowerLimit halves the request size after requests of size bytes were lost.
func (s *sender) lowerLimit(size int) {
	if size <= minRequestLimit {
		return
	}
	s.maxBytes = min(s.maxBytes, max(size/2, minRequestLimit))
	s.succeeded, s.growAfter = 0, min(max(2*s.growAfter, minGrowAfter), maxGrowAfter)
}

// raiseLimit counts a successful request, and moves a lowered limit back towards the
// configured one.
func (s *sender) raiseLimit() {
	if s.succeeded++; s.succeeded >= s.growAfter {
		s.succeeded, s.maxBytes = 0, min(2*s.maxBytes, s.k.cfg.MaxRequestBytes)
	}
}
