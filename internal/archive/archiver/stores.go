package archiver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive"
)

// A node records the stores in which it has archived a connector's binlog, in a file that earlier
// releases ignore. An earlier store is abandoned if the current one lacks its last chain.

// maxAbandonedAge limits the warning about a bucket, which the archiver can no longer list.
const maxAbandonedAge = 7 * 24 * time.Hour

// storeLocation identifies a store. It contains no credentials.
type storeLocation struct {
	URL      string `json:"url"`
	Endpoint string `json:"endpoint,omitempty"`
	LocalDir string `json:"local_dir,omitempty"`
}

func locationOf(cfg archive.Config) storeLocation {
	return storeLocation{strings.TrimRight(cfg.Store.URL, "/"), cfg.Store.Endpoint, cfg.LocalDir}
}

func (l storeLocation) isDirectory() bool { return strings.HasPrefix(l.URL, "file:") }

// usedStore is an entry of the node's record.
type usedStore struct {
	storeLocation

	Chain     archive.ChainID `json:"chain"`              // the newest chain; zero if it is unknown
	Abandoned time.Time       `json:"abandoned,omitzero"` // when the archiver first used another store
}

func recordPath(dataDir string, cfg archive.Config) string {
	hash := sha256.Sum256([]byte(cfg.Prefix))
	return filepath.Join(dataDir, fmt.Sprintf("archive-stores-%x.json", hash[:8]))
}

// readStores returns the recorded stores. Without a readable record, it returns the default
// directory, which an earlier release may have used.
func readStores(dataDir string, cfg archive.Config) (stores []usedStore) {
	text, err := os.ReadFile(recordPath(dataDir, cfg))
	if err != nil || json.Unmarshal(text, &stores) != nil {
		dir := filepath.Join(dataDir, "archive")
		return []usedStore{{storeLocation: storeLocation{URL: "file://" + dir, LocalDir: dir}}}
	}
	return stores
}

func writeStores(dataDir string, cfg archive.Config, stores []usedStore) error {
	path := recordPath(dataDir, cfg)
	text, err := json.Marshal(stores)
	if old, _ := os.ReadFile(path); err != nil || slices.Equal(old, text) {
		return err
	}
	if err := os.WriteFile(path+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// listAbandoned returns the earlier stores whose segments the store of cfg lacks.
func listAbandoned(ctx context.Context, dataDir string, cfg archive.Config, now time.Time) (abandoned []usedStore, _ error) {
	for _, s := range readStores(dataDir, cfg) {
		if s.storeLocation == locationOf(cfg) {
			continue
		}
		s.Abandoned = cmp.Or(s.Abandoned, now)
		if s.isDirectory() {
			old := archive.Config{LocalDir: s.LocalDir, Prefix: cfg.Prefix}
			old.Store.URL = s.URL
			chains, _ := old.Chains(ctx)
			if len(chains) == 0 { // the directory was deleted or unmounted
				continue
			}
			s.Chain = cmp.Or(s.Chain, chains[len(chains)-1])
		} else if now.Sub(s.Abandoned) > min(cmp.Or(cfg.MaxAge, maxAbandonedAge), maxAbandonedAge) {
			continue
		}
		abandoned = append(abandoned, s)
	}
	if len(abandoned) == 0 {
		return nil, ctx.Err()
	}
	current, err := cfg.Chains(ctx)
	return slices.DeleteFunc(abandoned, func(s usedStore) bool { return slices.Contains(current, s.Chain) }), errors.Join(err, ctx.Err())
}

func describeAbandoned(stores []usedStore, cfg archive.Config) (all []event.Finding) {
	for _, s := range stores {
		all = append(all, event.Finding{
			Text: fmt.Sprintf("the archive's store lacks the segments in the earlier store %s/%s, so the connector can neither read nor expire them", s.URL, cfg.Prefix),
			Fix:  "return to the earlier store and move the archive as docs/guides/archive.md describes, or delete those segments once the connector has caught up",
		})
	}
	return all
}

// FindAbandoned returns a warning for each store that the node has used for the archive, if the store
// of cfg lacks its segments or cannot be listed. It changes nothing.
func FindAbandoned(ctx context.Context, dataDir string, cfg archive.Config) []event.Finding {
	if dataDir == "" {
		return nil
	}
	stores, _ := listAbandoned(ctx, dataDir, cfg, time.Now()) // the caller checks the current store
	return describeAbandoned(stores, cfg)
}

// listedStore is the result of a listing.
type listedStore struct {
	cfg    *Config
	latest *archive.Header // nil if the store is empty
}

// reportListing passes a listing to watchStores, and replaces one that it has not received. The
// caller holds a.listing.
func (a *Archiver) reportListing(latest *archive.Header) {
	select {
	case <-a.listed:
	default:
	}
	if a.cfg.DataDir != "" {
		a.listed <- listedStore{a.cfg, latest}
	}
}

// watchStores updates the record of stores and Status.Abandoned after each listing. It has its own
// goroutine, so that an earlier directory on a dead mount does not block archiving.
func (a *Archiver) watchStores(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case l := <-a.listed:
			if err := a.updateStores(ctx, l); err != nil && ctx.Err() == nil && a.tracker.shouldLog("stores", "") {
				a.log.Warn("cannot check whether the archive's store has changed", zap.Error(err))
			}
		}
	}
}

func (a *Archiver) updateStores(ctx context.Context, l listedStore) error {
	cfg := l.cfg.Archive
	stores, err := listAbandoned(ctx, l.cfg.DataDir, cfg, time.Now())
	if err != nil {
		return err
	}
	warnings := describeAbandoned(stores, cfg)
	if l.latest != nil {
		stores = append(stores, usedStore{storeLocation: locationOf(cfg), Chain: l.latest.Name.Chain})
	}
	err = writeStores(l.cfg.DataDir, cfg, stores)
	var known []event.Finding
	a.tracker.update(func(t *tracker) { known, t.status.Abandoned = t.status.Abandoned, warnings })
	for _, w := range warnings {
		if !slices.Contains(known, w) {
			a.log.Warn("the binlog archive was left in an earlier store", zap.String("problem", w.Text), zap.String("fix", w.Fix))
		}
	}
	return err
}
