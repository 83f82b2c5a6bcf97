package archive

import (
	"fmt"
	"slices"
	"testing"
)

func TestCodec_RoundTrip(t *testing.T) {
	var large []Event
	for _, size := range []int{largeEventSize, largeEventSize + 1, tailFrameSize + eventHeaderSize, 40, 3 << 20, 1 << 20} {
		large = append(large, sampleEvent(30, 4, incompressible(size-eventHeaderSize)))
	}
	for name, events := range map[string][]Event{
		"one":         sampleEvents(1, 1),
		"few groups":  sampleEvents(40_000, 3),
		"many groups": sampleEvents(3000, 300),
		"long tails":  sampleEvents(30, largeEventSize),
		"large":       slices.Concat(sampleEvents(5, 50), large),
	} {
		for _, size := range []int{4 << 10, 8 << 20} {
			t.Run(fmt.Sprint(name, "/", size), func(t *testing.T) {
				r := newSegmentRig(t, size)
				r.write(events)
				r.expect(events)
			})
		}
	}
}
