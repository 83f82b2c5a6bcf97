package cluster

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"
)

// dataDirFormat is the version of the data directory's layout.
const dataDirFormat = 1

// lockTimeout is how long a starting node waits for another process to unlock the data
// directory.
const lockTimeout = time.Second

// identity is the content of node.json. It names the node and cluster that own the data
// directory.
type identity struct {
	Format  int    `json:"format"`
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	// LeftOut lists the nodes that cdcd cluster recover excluded from the cluster.
	LeftOut []string `json:"leftOut,omitempty"`
}

func identityOf(cfg Config) identity {
	return identity{Format: dataDirFormat, Cluster: cfg.Name, Node: cfg.NodeID}
}

// openDataDir creates the data directory if necessary, checks that it belongs to this node, and
// opens and locks the raft store in it.
func openDataDir(cfg Config) (*raftboltdb.BoltStore, error) {
	if err := os.MkdirAll(cfg.DataDir, 0o700); err != nil {
		return nil, fmt.Errorf("create the data directory %s: %w", cfg.DataDir, err)
	}
	own := identityOf(cfg)
	known, err := own.verify(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	bolt, err := openBolt(cfg.DataDir)
	if err != nil || known {
		return bolt, err
	}
	if err := own.write(cfg.DataDir); err != nil {
		return nil, errors.Join(err, bolt.Close())
	}
	return bolt, nil
}

// verify checks that node.json in dir matches i's node and cluster, and that its format is
// supported. It returns false and no error if the file does not exist.
func (i identity) verify(dir string) (bool, error) {
	stored, known, err := readIdentity(dir)
	switch {
	case err != nil || !known:
		return false, err
	case stored.Format > i.Format:
		return false, fmt.Errorf("%w: %s has format %d, but this version supports up to %d; run the release that wrote it, or a later one", ErrNewerFormat, dir, stored.Format, i.Format)
	case stored.Cluster != i.Cluster:
		return false, fmt.Errorf("%w: %s belongs to cluster %q, not %q; correct node.data or cluster.name", ErrForeign, dir, stored.Cluster, i.Cluster)
	case stored.Node != i.Node:
		return false, fmt.Errorf("%w: %s belongs to node %q, not %q; correct node.data or node.id", ErrForeign, dir, stored.Node, i.Node)
	}
	return true, nil
}

// readIdentity reads node.json. It returns false if the file does not exist.
func readIdentity(dir string) (stored identity, known bool, err error) {
	path := filepath.Join(dir, "node.json")
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return stored, false, nil
	}
	if err != nil {
		return stored, false, err
	}
	if err := json.Unmarshal(text, &stored); err != nil {
		return stored, false, fmt.Errorf("%s is corrupt: %w; check the disk", path, err)
	}
	return stored, true, nil
}

// write replaces node.json atomically.
func (i identity) write(dir string) error {
	text, err := json.Marshal(i)
	if err != nil {
		return err
	}
	if err := writeFile(dir, "node.json", append(text, '\n')); err != nil {
		return storageError(dir, "write node.json", err)
	}
	return nil
}

// WriteFile atomically writes a file with mode 0600 to a data directory. It returns ErrDiskFull
// if there is no space.
func WriteFile(dir, name string, text []byte) error {
	err := writeFile(dir, name, text)
	if isDiskFull(err) {
		return fmt.Errorf("%w: %w", ErrDiskFull, err)
	}
	return err
}

func writeFile(dir, name string, text []byte) error {
	path := filepath.Join(dir, name)
	if err := writeSynced(path+".new", text); err != nil {
		return err
	}
	if err := os.Rename(path+".new", path); err != nil {
		return err
	}
	return syncDir(dir)
}

func writeSynced(path string, text []byte) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Sync(), f.Close())
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// openSnapshots opens raft's snapshot store. Raft creates world-readable files, so the
// directory is made private, even if it already exists.
func openSnapshots(dir string, l hclog.Logger) (*raft.FileSnapshotStore, error) {
	path := filepath.Join(dir, "snapshots")
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	if err := os.Chmod(path, 0o700); err != nil {
		l.Warn("other users on this machine may be able to read the raft snapshots; run chmod 700 on the directory", "folder", path, "error", err)
	}
	return raft.NewFileSnapshotStoreWithLogger(dir, 2, l)
}

// openBolt opens raft.db, the bbolt file with the raft log. To save writes, bbolt rebuilds its
// list of free pages at startup instead of storing it with every log entry.
func openBolt(dir string) (*raftboltdb.BoltStore, error) {
	opts := *bbolt.DefaultOptions
	opts.Timeout = lockTimeout
	opts.NoFreelistSync = true
	opts.FreelistType = bbolt.FreelistMapType
	bolt, err := raftboltdb.New(raftboltdb.Options{Path: filepath.Join(dir, "raft.db"), BoltOptions: &opts})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("%w: %s", ErrLocked, dir)
	}
	if err != nil {
		return nil, storageError(dir, "open raft.db", err)
	}
	return bolt, nil
}
