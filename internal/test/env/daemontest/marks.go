package daemontest

import (
	"cmp"
	"encoding/json"
	"net/http"
	"slices"
	"time"

	"cdcd/internal/health/status"
)

// AwaitMarks waits until a connector has exactly these marks, and returns them. Each has the form
// "table reason", "topic reason" for a contract, or "all reason".
func (d *Daemon) AwaitMarks(connector string, want ...string) status.MarkList {
	d.t.Helper()
	return d.AwaitMarksExcept(connector, nil, want...)
}

// AwaitMarksExcept is like AwaitMarks, but ignores some marks.
func (d *Daemon) AwaitMarksExcept(connector string, ignored []string, want ...string) (list status.MarkList) {
	d.t.Helper()
	want = slices.Sorted(slices.Values(want))
	var got []string
	var body string
	defer func() {
		if !slices.Equal(got, want) {
			d.t.Errorf("got the marks %q, want %q: %s", got, want, body)
		}
	}()
	d.Until(time.Minute, connector+" has the expected marks", func() bool {
		var code int
		list, got = status.MarkList{}, nil
		if code, body = d.Get("/connectors/" + connector + "/marks"); code != http.StatusOK || json.Unmarshal([]byte(body), &list) != nil {
			return false
		}
		for _, m := range list.Marks {
			got = append(got, cmp.Or(m.Output.Contract, m.Output.Table.Name, "all")+" "+string(m.Reason))
		}
		got = slices.DeleteFunc(got, func(m string) bool { return slices.Contains(ignored, m) })
		slices.Sort(got)
		return slices.Equal(got, want)
	})
	return list
}
