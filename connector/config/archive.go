package config

import (
	"cmp"
	"path/filepath"
	"strings"

	"cdcd/internal/archive"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/large/largevalue"
	"cdcd/schema"
)

// archiverIDMask derives the archiver's server id from the connector's. Distinct connectors get
// distinct ids, far from the small or consecutive ones that people choose.
const archiverIDMask = 0xcdcd0000

// parseArchive returns nil if the archive is off, or if it needs a node's defaults and w describes
// no node.
func (p *parser) parseArchive(w Worker) *archive.Config {
	const enabled, keys, serverID, maxBytes = "cdcd.archive.enabled", "cdcd.archive.keys", "cdcd.archive.server.id", "cdcd.archive.retention.bytes"
	v, c := p.v, &p.config
	store, url := p.parseStore(archiveStore)
	a := &archive.Config{
		Store: store, S3: s3store.Driver{}, UnresolvedURL: p.merged.props[url], Keys: p.parseArchiveKeys(keys),
		Prefix: "binlog-archive/" + largevalue.Prefix(cmp.Or(w.Cluster, "cdcd")) + largevalue.Prefix(c.Name),
		MaxAge: v.Duration("cdcd.archive.retention.ms"), MaxBytes: max(v.Int(maxBytes), 0),
		SegmentAge: v.Duration("cdcd.archive.segment.ms"), SegmentBytes: int(v.Int("cdcd.archive.segment.bytes")),
		ServerID: cmp.Or(uint32(v.Int(serverID)), c.ServerID^archiverIDMask, ^c.ServerID),
	}
	if !v.Bool(enabled) {
		if v.Set(archiveStore+"url") && !v.Wrong(enabled) {
			p.warn(url, "has no effect unless "+enabled+" is true")
		}
		return nil
	}
	if a.ServerID == c.ServerID {
		p.fail(serverID, "must differ from database.server.id")
	}
	if n := v.Int(maxBytes); n != -1 && n < 4*int64(a.SegmentBytes) {
		p.fail(maxBytes, "must be -1, or at least four times cdcd.archive.segment.bytes")
	}
	if a.MaxAge == 0 {
		p.fail("cdcd.archive.retention.ms", "must be positive, or -1")
	}
	a.MaxAge = max(a.MaxAge, 0)
	p.checkObjectPrefix(enabled, c.Name)
	switch {
	case w.HasPeers:
		p.checkClusterArchive(a, url, w.DataDir)
	case w.DataDir != "":
		a.KeyFile = filepath.Join(w.DataDir, "archive.key")
		if a.Store.URL == "" {
			a.LocalDir = filepath.Join(w.DataDir, "archive")
			a.Store.URL = "file://" + a.LocalDir
		}
	case a.Store.URL == "" || len(a.Keys) == 0:
		return nil
	}
	return a
}

func (p *parser) parseArchiveKeys(name string) []string {
	keys := archive.SplitKeys(p.v.Secret(name).Reveal())
	for i, key := range keys {
		if _, err := archive.KeyID(key); err != nil {
			p.fail(name, "key %d %v", i+1, err)
			break
		}
	}
	if len(keys) == 0 && p.v.Reference(name) != "" {
		p.fail(name, "the reference contains no key; the referenced file or secret must hold the archive's encryption key")
	} else if len(keys) == 0 && strings.Contains(p.v.Secret(name).Reveal(), "#") {
		p.fail(name, "contains only a comment, and no encryption key")
	}
	return keys
}

// checkClusterArchive rejects a store or key that only one node could have.
func (p *parser) checkClusterArchive(a *archive.Config, url, dataDir string) {
	const fix = "use s3://bucket/prefix, or a directory that all nodes share"
	switch {
	case a.Store.URL == "":
		p.fail(url, "is required in a cluster; "+fix)
	case strings.HasPrefix(a.Store.URL+"/", "file://"+dataDir+"/"):
		p.fail(url, "is inside node.data, which the nodes do not share; "+fix)
	}
	if len(a.Keys) == 0 {
		p.fail("cdcd.archive.keys", "is required in a cluster; generate a key with openssl rand -base64 32")
	}
}

// Origin returns the filter as archive segments record it.
func (f *Filter) Origin() archive.Origin {
	o := archive.Origin{Lists: f.listsText + f.contracts.encode()}
	if f.signals != (schema.ID{}) {
		o.SignalTable = f.signals.String()
	}
	return o
}
