package browsertest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"cdcd/internal/test/env/daemontest"
)

// actionTimeout is the time after which the browser is considered hung.
const actionTimeout = 2 * time.Minute

// Tab is a visible browser tab with its own cookies. Its methods accept CSS selectors, and fail
// the test on an error.
type Tab struct {
	Events

	t   testing.TB
	ctx context.Context //nolint:containedctx // chromedp identifies a tab by its context
	axe string
}

// NewTab opens a tab that closes when the test ends. If the test failed, the page's text is logged.
func (b *Browser) NewTab(t testing.TB) *Tab {
	t.Helper()
	tab := &Tab{t: t, axe: b.axe}
	ctx, cancel := chromedp.NewContext(b.ctx, chromedp.WithNewBrowserContext(), chromedp.WithListener(tab.record))
	tab.ctx = ctx
	t.Cleanup(cancel)
	if _, err := chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true}); err != nil {
		t.Fatalf("open a tab: %v", err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("page at %s:\n%.3000s", Evaluate[string](tab, "location.href"), tab.Text("body"))
		}
	})
	return tab
}

func run[T any](tab *Tab, description string, action chromedp.Action[T]) T {
	tab.t.Helper()
	ctx, cancel := context.WithTimeout(tab.ctx, actionTimeout)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	if err != nil {
		tab.t.Fatalf("%.200s: %v", description, err)
	}
	return result
}

// Evaluate formats a JavaScript expression, and returns its value. It awaits a promise.
func Evaluate[T any](tab *Tab, format string, args ...any) T {
	tab.t.Helper()
	expression := fmt.Sprintf(format, args...)
	return run(tab, expression, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
}

// Open loads a URL, and returns the HTTP status after redirects.
func (tab *Tab) Open(url string) int {
	tab.t.Helper()
	return int(run(tab, "open "+url, chromedp.NavigateResponse(url)).Status)
}

// Follow clicks a link or a submit button, and returns the HTTP status of the next page.
func (tab *Tab) Follow(selector string) int {
	tab.t.Helper()
	tab.WaitText(selector, "")
	// A click at coordinates could miss, if the page updates itself at that moment.
	click := fmt.Sprintf("document.querySelector(%q).click()", selector)
	return tab.navigate("follow "+selector, chromedp.Evaluate[chromedp.Void](click))
}

// Enter presses the Enter key, and returns the HTTP status of the next page.
func (tab *Tab) Enter() int {
	tab.t.Helper()
	return tab.navigate("press Enter", chromedp.KeyEvent("\r"))
}

func (tab *Tab) navigate(description string, trigger chromedp.Action[chromedp.Void]) int {
	tab.t.Helper()
	return run(tab, description, func(ctx context.Context, _ *chromedp.Target) (int, error) {
		response, err := chromedp.RunResponse(ctx, trigger)
		if err != nil {
			return 0, err
		}
		return int(response.Status), nil
	})
}

// Type sends keys to the focused element.
func (tab *Tab) Type(keys string) {
	tab.t.Helper()
	run(tab, "type", chromedp.KeyEvent(keys))
}

// Fill sets the value of a form field.
func (tab *Tab) Fill(selector, value string) {
	tab.t.Helper()
	Evaluate[string](tab, "document.querySelector(%q).value = %q", selector, value)
}

// TabTo presses the Tab key until an element is focused.
func (tab *Tab) TabTo(selector string) {
	tab.t.Helper()
	const maxPresses = 60
	for range maxPresses {
		if tab.Visible(selector + ":focus") {
			return
		}
		tab.Type("\t")
	}
	tab.t.Fatalf("the Tab key does not reach %s", selector)
}

// Visible reports whether an element exists and is rendered.
func (tab *Tab) Visible(selector string) bool {
	tab.t.Helper()
	return Evaluate[bool](tab, "document.querySelector(%q)?.checkVisibility() ?? false", selector)
}

// Text returns the text of an element, or "" if it does not exist.
func (tab *Tab) Text(selector string) string {
	tab.t.Helper()
	return Evaluate[string](tab, "document.querySelector(%q)?.innerText ?? ''", selector)
}

// WaitText waits until an element is visible and contains text, ignoring case. It does not reload
// the page.
func (tab *Tab) WaitText(selector, text string) {
	tab.t.Helper()
	daemontest.Until(tab.t, 20*time.Second, fmt.Sprintf("showing %q in %s", text, selector), tab.ctx.Done(), func() bool {
		return tab.Visible(selector) && strings.Contains(strings.ToLower(tab.Text(selector)), strings.ToLower(text))
	})
}
