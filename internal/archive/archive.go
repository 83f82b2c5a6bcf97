package archive

import (
	"context"
	"fmt"
	"time"

	"cdcd/internal/cloud/objectstore"
)

// Config selects a connector's archive and its limits.
type Config struct {
	Store  objectstore.Config
	S3     objectstore.Driver `json:"-"` // required if Store is in S3
	Prefix string             // precedes each segment's name in the store, and ends with a slash
	// LocalDir is the store's directory if that is the default one under node.data.
	LocalDir string
	// UnresolvedURL is the configured URL, whose references may resolve differently on each node.
	UnresolvedURL string

	Keys    []string `json:"-"` // the first encrypts, and all decrypt
	KeyFile string   // a single node's generated key, which follows Keys; may be ""

	MaxAge       time.Duration // the age at which an unneeded segment is deleted
	MaxBytes     int64         // 0 for no limit
	SegmentAge   time.Duration // the longest wait of a complete transaction for its upload
	SegmentBytes int           // the stored size at which a segment is cut
	ServerID     uint32        // the archiver's id as a replica
}

// Format prints only the location, so that fmt cannot reveal a key.
func (c Config) Format(f fmt.State, _ rune) { _, _ = fmt.Fprint(f, c.Store.URL, "/", c.Prefix) }

// Archive is one connector's archive. It is safe for concurrent use.
type Archive struct {
	cfg   Config
	store objectstore.Store
	keys  []key
	cache cache
}

// Open returns an archive. It sends no request and creates nothing; see [Config.Prepare].
func Open(ctx context.Context, cfg Config) (*Archive, error) {
	keys, err := cfg.loadKeys()
	if err != nil {
		return nil, err
	}
	store, err := cfg.openStore(ctx)
	if err != nil {
		return nil, fmt.Errorf("open the binlog archive: %w", err)
	}
	return &Archive{cfg: cfg, store: store, keys: keys}, nil
}

func (c Config) openStore(ctx context.Context) (objectstore.Store, error) {
	if c.LocalDir != "" {
		return objectstore.Directory(c.LocalDir), nil
	}
	return objectstore.Open(ctx, c.Store, c.S3)
}

// URL returns the address below which the segments are stored.
func (a *Archive) URL() string { return a.store.URL(a.cfg.Prefix) }

// Close releases idle connections.
func (a *Archive) Close() error { return a.store.Close() }
