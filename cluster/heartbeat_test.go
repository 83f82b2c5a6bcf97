package cluster

import (
	"encoding/json"
	"strconv"
	"strings"
	"testing"
)

// TestHeartbeat_NoneIsNoSilence: a node whose last connector has ended says so.
func TestHeartbeat_NoneIsNoSilence(t *testing.T) {
	f := func(reports map[string]Report) {
		t.Helper()
		text, err := json.Marshal(heartbeat{Reports: reports})
		if err != nil {
			t.Fatal(err)
		}
		var got heartbeat
		if err := json.Unmarshal(text, &got); err != nil || (got.Reports == nil) != (reports == nil) {
			t.Errorf("%s: %v, %v", text, got.Reports, err)
		}
	}
	f(nil)
	f(map[string]Report{})
}

func TestHeartbeat_FitsManyLongErrors(t *testing.T) {
	long, reports := strings.Repeat("table ", 1000)+"the fix", map[string]Report{}
	for i := range 1000 {
		reports[strconv.Itoa(i)] = Report{Phase: phaseFailed, Error: long}
		if i == 100 && shortenErrors(reports)["0"].Error != long {
			t.Error("errors that fit were shortened")
		}
	}
	reports = shortenErrors(reports)
	body, err := json.Marshal(heartbeat{Reports: reports})
	if err != nil || len(body) > maxRequestSize/2 || !strings.HasSuffix(reports["0"].Error, "the fix") {
		t.Errorf("%d bytes with the error %q: %v", len(body), reports["0"].Error, err)
	}
}
