package cdcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"regexp"
	"strings"
)

const maxKeyBytes = 1024

var (
	storeURL = regexp.MustCompile(`^(?:s3://([\w.-]+)|file://)(/.*)$`)
	// keySegment matches the characters that cdcd uses in object names, but not dots alone.
	keySegment = regexp.MustCompile(`^\.*[\w~=-][\w.~=-]*$`)
)

// OpenObject opens an S3 object for reading. It returns [ErrMissingObject] for a missing object.
type OpenObject func(ctx context.Context, bucket, key string) (io.ReadCloser, error)

// Store reads the objects below one base address for a [Resolver].
//
// Append a connector's subdirectory to the URL to accept only its objects. Other addresses, and
// symbolic links that leave the directory, are rejected.
//
// Grant s3:GetObject and s3:ListBucket. Without the latter, S3 reports a missing object as access
// denied.
type Store struct {
	base, bucket, path string // base and path end with a slash
	open               OpenObject
}

// NewStore returns the Store for a connector's cdcd.large.store.url. An s3:// URL requires
// open, and a file:// URL ignores it.
func NewStore(url string, open OpenObject) (*Store, error) {
	base := strings.TrimRight(url, "/") + "/"
	match := storeURL.FindStringSubmatch(base)
	if len(match) == 0 || (match[1] != "" && open == nil) {
		return nil, errors.New("invalid store: expected file:///directory, or s3://bucket/prefix and a function that opens objects")
	}
	return &Store{base: base, bucket: match[1], path: match[2], open: open}, nil
}

// fetch returns the verified value that r refers to.
func (s *Store) fetch(ctx context.Context, r Record, want digest) ([]byte, error) {
	key, ok := strings.CutPrefix(string(r.Value), s.base)
	for segment := range strings.SplitSeq(key, "/") {
		ok = ok && len(key) <= maxKeyBytes && keySegment.MatchString(segment)
	}
	if !ok { // The address is omitted, because it could be a row.
		return nil, r.errorf("the reference is not below %s: use the connector's cdcd.large.store.url", s.base)
	}
	value, err := s.read(ctx, key, want.size)
	switch {
	// From an S3 client, fs.ErrNotExist can mean a missing credentials file.
	case errors.Is(err, ErrMissingObject), s.bucket == "" && errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%w at %v: %s does not exist", ErrMissingObject, r, r.Value)
	case err != nil:
		return nil, fmt.Errorf("%w at %v: cannot read %s: %w", ErrStore, r, r.Value, err)
	case !want.matches(value):
		return nil, r.errorf("%s does not match its size or checksum", r.Value)
	}
	return value, nil
}

// read returns size bytes, or one more if the object is too long.
func (s *Store) read(ctx context.Context, key string, size int64) (_ []byte, err error) {
	var body io.ReadCloser
	if s.bucket == "" {
		body, err = s.openFile(key)
	} else {
		body, err = s.open(ctx, s.bucket, s.path[1:]+key)
	}
	if err != nil {
		return nil, err
	}
	defer body.Close()
	value := make([]byte, size+1)
	n, err := io.ReadFull(body, value)
	if int64(n) < size {
		return nil, fmt.Errorf("received %d of %d bytes: %w", n, size, err)
	}
	return value[:n], nil
}

func (s *Store) openFile(key string) (io.ReadCloser, error) {
	root, err := os.OpenRoot(s.path)
	if err != nil {
		return nil, errors.New(err.Error()) // not wrapped: an unmounted directory is not a missing object
	}
	defer root.Close()
	if info, err := root.Stat(key); err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("not a regular file")
	}
	return root.Open(key)
}
