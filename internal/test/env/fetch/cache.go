package fetch

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"cdcd/internal/test/env/machine"
)

// Logf logs one line of progress.
type Logf func(format string, args ...any)

// marker names the file in each cached directory that stores Item.Recipe, the inputs that the
// directory was built from. It is written last, so it also marks the directory as complete.
const marker = "MADE-OF"

// Item describes one directory in the cache.
type Item struct {
	// Name is the directory's name.
	Name string
	// Recipe describes the item's inputs. If it differs from the cached recipe, the item is
	// rebuilt.
	Recipe string
	// Make fills dir and returns a one-line description of the contents.
	Make func(ctx context.Context, dir string) (string, error)
	// Core is true if make test uses the item. Every other item is an integration.
	Core bool
}

// Entry is an item that is in the cache.
type Entry struct {
	Dir   string // absolute path
	Got   string // the description that Make returned
	Fresh bool   // true if this call of Get built the item
}

// Dir returns the cache directory.
func Dir() (string, error) {
	if dir := os.Getenv("CDCD_CACHE"); dir != "" {
		return filepath.Abs(dir)
	}
	dir, err := os.UserCacheDir()
	return filepath.Join(dir, "cdcd"), err
}

// SaveFailure writes a file that describes a failed test, and returns its path. The directory is
// $CDCD_FAILED, or else "failed" in the cache.
func SaveFailure(name, text string) (path string, err error) {
	dir := os.Getenv("CDCD_FAILED")
	if dir == "" {
		if dir, err = Dir(); err != nil {
			return "", err
		}
		dir = filepath.Join(dir, "failed")
	}
	if path, err = filepath.Abs(filepath.Join(dir, name)); err != nil {
		return "", err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	return path, os.WriteFile(path, []byte(text), 0o644)
}

// Get returns the item's cache entry, building it first if necessary. If several processes call
// Get concurrently, one builds the item and the others wait. Get refuses an integration in a
// tier that uses none, even if it is cached.
func (i Item) Get(ctx context.Context) (Entry, error) {
	if err := CheckIntegration(i.Name); err != nil && !i.Core {
		return Entry{}, err
	}
	cache, err := Dir()
	if err != nil {
		return Entry{}, err
	}
	if e, ok := i.findCached(cache); ok {
		return e, nil
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return Entry{}, err
	}
	lock, err := machine.Lock(ctx, filepath.Join(cache, i.Name+".lock"))
	if err != nil {
		return Entry{}, err
	}
	defer func() { _ = lock.Close() }()
	if e, ok := i.findCached(cache); ok {
		return e, nil
	}
	if err := i.buildEntry(ctx, cache); err != nil {
		return Entry{}, fmt.Errorf("fetch %s: %w", i.Name, err)
	}
	e, _ := i.findCached(cache)
	e.Fresh = true
	return e, nil
}

// findCached returns the item's cache entry, and reports whether it exists and was built from
// the same inputs (Item.Recipe).
func (i Item) findCached(cache string) (Entry, bool) {
	dir := filepath.Join(cache, i.Name)
	text, err := os.ReadFile(filepath.Join(dir, marker))
	if err != nil {
		return Entry{}, false
	}
	got, recipe, _ := strings.Cut(string(text), "\n")
	return Entry{Dir: dir, Got: got}, recipe == i.Recipe
}

// buildEntry fills a temporary directory and renames it when it is complete. The caller must
// hold the item's lock.
func (i Item) buildEntry(ctx context.Context, cache string) error {
	final := filepath.Join(cache, i.Name)
	dir := final + ".new"
	if err := errors.Join(os.RemoveAll(dir), os.Mkdir(dir, 0o755)); err != nil {
		return err
	}
	got, err := i.Make(ctx, dir)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, marker), []byte(got+"\n"+i.Recipe), 0o644)
	}
	if err == nil {
		err = errors.Join(os.RemoveAll(final), os.Rename(dir, final))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(dir))
	}
	return nil
}
