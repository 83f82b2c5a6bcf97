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

// Driver opens stores in S3. Unlike a function, it can be part of a configuration that is compared.
type Driver interface {
	Open(ctx context.Context, c Config, loc Location) (Store, error)
}

// Open validates c and returns its store. It sends no request. s3 may be nil for a directory.
func Open(ctx context.Context, c Config, s3 Driver) (Store, error) {
	loc, err := c.parse()
	if err != nil {
		return nil, err
	}
	if loc.Bucket == "" {
		return newDirectory(loc), nil
	}
	return s3.Open(ctx, c, loc)
}

// Directory returns the store in a directory whose path need not be valid in a URL.
//
//nolint:iface // the implementation is unexported, as for Open
func Directory(path string) Store { return newDirectory(Location{Base: "file://" + path, Path: path}) }

// Location is a parsed store URL.
type Location struct {
	Base   string // the URL without a trailing slash
	Bucket string // empty for a directory
	Path   string // the root directory, or the key prefix with its trailing slash
}

// URL returns the address of an object.
func (l Location) URL(key string) string { return l.Base + "/" + key }

// Operation is the wording of an operation in errors.
type Operation string

// The operations of a store.
const (
	OpPut    Operation = "write to"
	OpGet    Operation = "read from"
	OpList   Operation = "list"
	OpDelete Operation = "delete from"
)

// Annotate adds the operation and the store to err, which may be nil.
func (l Location) Annotate(op Operation, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("cannot %s %s: %w", op, l.Base, err)
}

// ValidateKeys returns an error, which omits the key, if a key is invalid.
func ValidateKeys(keys ...string) error {
	if slices.ContainsFunc(keys, func(key string) bool { return !ValidKey(key) }) {
		return errors.New("invalid object key")
	}
	return nil
}

// ValidKey reports whether p is a clean, relative path.
func ValidKey(p string) bool { return fs.ValidPath(p) && p != "." && !strings.ContainsRune(p, 0) }
