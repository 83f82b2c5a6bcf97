package archive

import (
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// Stored archives outlive a release, so the fixture must never be regenerated.
func TestSegment_Version1Fixture(t *testing.T) {
	want := Header{
		Name: Name{ChainID{7, 0xc0ffee}, 1}, KeyID: "c3a296f414adfdd3", Previous: "0000000007-0000000000c0ffee-0000000000.seg",
		Origin: Origin{Timeline: "timeline", Instance: "db:3306", Lists: "shop.*", SignalTable: "shop.signals"},
		Start:  *sampleBoundary(1), End: *sampleBoundary(2), File: File{"binlog.000001", []byte("format")},
		Continues: true, Events: 602, Complete: 601, Earliest: time.UnixMicro(1), Latest: time.UnixMicro(2),
	}
	events := append(sampleEvents(600, 3), sampleEvent(30, 4, make([]byte, 600<<10)), sampleEvent(typeXID, 8, nil))

	r := newSegmentRig(t, 0)
	object, err := os.ReadFile("testdata/v1/" + want.Name.String())
	r.check(err)
	r.objects[want.Name.String()], r.stored = object, []Header{want}
	r.expect(events)
	got, err := r.archive.ReadHeader(t.Context(), want.Name)
	r.check(err)
	if diff := cmp.Diff(want, got, cmpopts.IgnoreFields(want, "Written")); diff != "" || got.Written.IsZero() {
		t.Errorf("written at %v: %s", got.Written, diff)
	}
}
