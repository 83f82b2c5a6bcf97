package connect

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

func TestParseOffsets_Time(t *testing.T) {
	for offset, want := range map[string]string{
		`{"time": "2026-12-24T11:00:00.5+01:00"}`:            "2026-12-24T11:00:00.5+01:00",
		`{"time": "2026-12-24T10:00:00"}`:                    "with a time zone",
		`{"time": "2026-02-30T10:00:00Z"}`:                   "RFC 3339",
		`{"time": "now"}`:                                    "RFC 3339",
		`{"time": 1798106400}`:                               "RFC 3339",
		`{"time": "2026-12-24T10:00:00Z", "gtids": "0-1-5"}`: "cannot be combined",
		`{"ts_sec": 1798106400}`:                             "must contain either",
	} {
		to, err := parseOffsets([]byte(`[{"partition": {"server": "p"}, "offset": `+offset+`}]`), "p")
		if (err == nil && (string(to) != want || !to.IsTime())) || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %q, %v; want %s", offset, to, err, want)
		}
	}
}

func TestSearch_OutlastsWriteTimeout(t *testing.T) {
	server := httptest.NewUnstartedServer(rest{}.newHandler(searchTimeout, func(*http.Request) (reply, error) { return ok("found"), nil }))
	server.Config.WriteTimeout = time.Nanosecond
	server.Start()
	defer server.Close()
	request, _ := http.NewRequestWithContext(t.Context(), http.MethodPatch, server.URL, http.NoBody)
	response, err := server.Client().Do(request)
	if err != nil {
		t.Fatal(err)
	}
	_ = response.Body.Close()
}
