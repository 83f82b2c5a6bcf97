package browsertest

import (
	"context"
	_ "embed"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
)

//go:embed audit.js
var auditScript string

// Emulate sets the viewport's width in pixels, and the preferred theme: "light" or "dark".
func (tab *Tab) Emulate(width int, theme string) {
	tab.t.Helper()
	const height = 800
	run(tab, "set the viewport", chromedp.EmulateViewport(int64(width), height))
	run(tab, "set the theme", chromedp.Func(func(ctx context.Context, _ *chromedp.Target) error {
		_, err := chromedp.Call(ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
			Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: theme}},
		})
		return err
	}))
}

// Audit returns the page's violations of the default rules of axe-core, and the elements that
// overflow horizontally.
func (tab *Tab) Audit() []string {
	tab.t.Helper()
	if !Evaluate[bool](tab, "'axe' in window") {
		Evaluate[chromedp.Void](tab, "%s", tab.axe)
	}
	return Evaluate[[]string](tab, "%s", auditScript)
}

// Screenshot returns a PNG image of the whole page, or of the first screen of a very long one.
func (tab *Tab) Screenshot() []byte {
	tab.t.Helper()
	const maxHeight, lossless = 8000, 100
	if Evaluate[int](tab, "document.documentElement.scrollHeight") > maxHeight {
		return run(tab, "take a screenshot", chromedp.CaptureScreenshot())
	}
	return run(tab, "take a screenshot", chromedp.FullScreenshot(lossless))
}
