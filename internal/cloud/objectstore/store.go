package objectstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"slices"
	"strings"
	"time"
)

// Store contains the objects below one URL. A key is a slash-separated path relative to that URL,
// and must not be the parent of another key. A Store is safe for concurrent use.
//
//nolint:interfacebloat // each method is a basic operation of a store
type Store interface {
	// Put creates or replaces an object atomically and durably. It does not use r after it
	// returns. S3 sends a *bytes.Reader without a copy, and up to 78 GiB from another reader
	// through an 8 MiB buffer.
	Put(ctx context.Context, key string, r io.Reader) error
	// Get opens an object. The error matches fs.ErrNotExist if the object is missing,
	// but not if the bucket or the root directory is.
	Get(ctx context.Context, key string) (io.ReadCloser, error)
	// List yields the objects whose keys start with prefix, in key order. An error ends the list.
	// A directory also lists its unfinished uploads, as <key>.tmp-<random>.
	List(ctx context.Context, prefix string) iter.Seq2[Object, error]
	// Delete removes objects and ignores missing ones. After an error, some may be removed.
	Delete(ctx context.Context, keys ...string) error
	// URL returns the address of an object, without percent-encoding.
	URL(key string) string
	// Close releases idle connections.
	Close() error
}

// Object describes a stored object.
type Object struct {
	Key      string
	Size     int64
	Modified time.Time
}

// Open validates c and returns its store. It sends no request.
func Open(ctx context.Context, c Config) (Store, error) {
	loc, err := c.parse()
	if err != nil {
		return nil, err
	}
	if loc.bucket == "" {
		return newDirectory(loc), nil
	}
	return openBucket(ctx, c, loc)
}

// Directory returns the store in a directory whose path need not be valid in a URL.
//
//nolint:iface // the implementation is unexported, as for Open
func Directory(path string) Store { return newDirectory(location{base: "file://" + path, path: path}) }

// location is a parsed store URL.
type location struct {
	base   string // the URL without a trailing slash
	bucket string // empty for a directory
	path   string // the root directory, or the key prefix with its trailing slash
}

func (l location) URL(key string) string { return l.base + "/" + key }

// operation is the wording of an operation in errors.
type operation string

const (
	opPut    operation = "write to"
	opGet    operation = "read from"
	opList   operation = "list"
	opDelete operation = "delete from"
)

// annotate adds the operation and the store to err, which may be nil.
func (l location) annotate(op operation, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot %s %s: %w", op, l.base, err)
}

func validateKeys(keys ...string) error {
	if slices.ContainsFunc(keys, func(key string) bool { return !validPath(key) }) {
		return errors.New("invalid object key")
	}
	return nil
}

func validPath(p string) bool { return fs.ValidPath(p) && p != "." && !strings.ContainsRune(p, 0) }
