package browsertest

import (
	"context"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"

	"cdcd/internal/test/env/fetch"
)

const chromiumVariable = "CDCD_CHROMIUM"

var (
	//go:embed package.json
	manifest string
	//go:embed package-lock.json
	lockfile string
)

// FindChromium returns the path of the browser, or [fetch.ErrUnavailable] if none is configured
// or installed. The browser is an integration, so make test does not need it.
func FindChromium() (string, error) {
	if err := fetch.CheckIntegration("Chromium"); err != nil {
		return "", err
	}
	if name := os.Getenv(chromiumVariable); name != "" {
		path, err := exec.LookPath(name)
		if err != nil {
			return "", fmt.Errorf("%s: %w", chromiumVariable, err)
		}
		return path, nil
	}
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("%w: no browser (install chromium, or set %s)", fetch.ErrUnavailable, chromiumVariable)
}

// FetchModules installs the pinned npm packages, and returns their node_modules directory. It
// returns [fetch.ErrUnavailable] if they are not cached and npm is missing.
func FetchModules(ctx context.Context) (string, error) {
	entry, err := fetch.Item{Name: "npm", Recipe: manifest + lockfile, Make: installModules}.Get(ctx)
	return filepath.Join(entry.Dir, "node_modules"), err
}

func installModules(ctx context.Context, dir string) (string, error) {
	if _, err := exec.LookPath("npm"); err != nil {
		return "", fmt.Errorf("%w: no npm (install npm)", fetch.ErrUnavailable)
	}
	for name, text := range map[string]string{"package.json": manifest, "package-lock.json": lockfile} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o644); err != nil {
			return "", err
		}
	}
	npm := exec.CommandContext(ctx, "npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", "--no-update-notifier")
	npm.Dir = dir
	if out, err := npm.CombinedOutput(); err != nil {
		return "", fmt.Errorf("npm ci: %w\n%s", err, out)
	}
	return "axe-core, eslint and TypeScript", nil
}
