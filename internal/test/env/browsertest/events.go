package browsertest

import (
	"fmt"
	"slices"
	"sync"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
)

// Events records a tab's requests and console messages. It is safe for concurrent use.
type Events struct {
	mu       sync.Mutex // guards the fields below
	requests []string
	problems []string
}

// Requests returns the URLs that the tab has requested.
func (e *Events) Requests() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.requests)
}

// Problems returns the console's errors and warnings. They include uncaught exceptions, failed
// requests and violations of the content security policy.
func (e *Events) Problems() []string {
	e.mu.Lock()
	defer e.mu.Unlock()
	return slices.Clone(e.problems)
}

func (e *Events) record(event any) {
	e.mu.Lock()
	defer e.mu.Unlock()
	switch event := event.(type) {
	case *network.EventRequestWillBeSent:
		e.requests = append(e.requests, event.Request.URL)
	case *log.EventEntryAdded:
		if entry := event.Entry; entry.Level == "error" || entry.Level == "warning" {
			e.problems = append(e.problems, fmt.Sprintf("%s (%s)", entry.Text, entry.URL))
		}
	case *runtime.EventExceptionThrown:
		e.problems = append(e.problems, event.ExceptionDetails.Text+formatValues(event.ExceptionDetails.Exception))
	case *runtime.EventConsoleAPICalled:
		if event.Type == "error" || event.Type == "warning" {
			e.problems = append(e.problems, "console:"+formatValues(event.Args...))
		}
	}
}

func formatValues(values ...*runtime.RemoteObject) string {
	var text []byte
	for _, v := range values {
		if v != nil {
			text = fmt.Appendf(text, " %s%s", v.Description, string(v.Value))
		}
	}
	return string(text)
}
