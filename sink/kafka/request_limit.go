package kafka

const (
	// minRequestLimit is the lowest value to which the Produce request size is reduced. It is
	// far below any broker's limit, so size cannot be why such a request fails.
	minRequestLimit = 64 << 10

	// A lowered request size limit doubles after a number of successful requests. That number
	// starts at minGrowAfter and doubles, up to maxGrowAfter, each time the limit is lowered,
	// so that a broker that drops large requests rarely receives another one.
	minGrowAfter = 16
	maxGrowAfter = 4096
)

// lowerLimit halves the Produce request size limit after the broker repeatedly closed the
// connection on requests of the given size.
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
