package browsertest

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"

	"cdcd/internal/test/env/fetch"
)

// Browser is a Chromium process.
type Browser struct {
	ctx context.Context //nolint:containedctx // chromedp identifies a browser by its context
	axe string          // the source of axe-core
}

// Start starts a browser that exits when the test ends.
func Start(t testing.TB) *Browser {
	t.Helper()
	path, err := FindChromium()
	fetch.Require(t, err)
	modules, err := FetchModules(t.Context())
	fetch.Require(t, err)
	axe, err := os.ReadFile(filepath.Join(modules, "axe-core", "axe.min.js"))
	fetch.Require(t, err)

	// The default options already disable background networking, sync and the first run.
	ctx, cancel := chromedp.NewContext(context.WithoutCancel(t.Context()), chromedp.WithAllocatorOptions(
		chromedp.ExecPath(path),
		chromedp.DisableGPU,
		chromedp.Flag("disable-component-update", true),
		chromedp.Flag("disable-quic", true),
		chromedp.Flag("no-proxy-server", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), // Chromium cannot use its sandbox as root
	))
	t.Cleanup(cancel)
	if err := chromedp.Do(ctx); err != nil {
		t.Fatalf("start %s: %v", path, err)
	}
	return &Browser{ctx: ctx, axe: string(axe)}
}
