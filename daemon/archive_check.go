package daemon

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"syscall"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/sink/target"
)

// examineArchive checks an archive's store, and warns if it lacks the segments of an earlier one.
func (s Settings) examineArchive(ctx context.Context, cfg *archive.Config) target.Report {
	r := s.examineArchiveStore(ctx, cfg)
	r.Found = append(r.Found, archiver.FindAbandoned(ctx, s.Config.Node.Data, *cfg)...)
	return r
}

// examineArchiveStore writes, reads, lists and deletes a test object in an archive's store. In a
// cluster, every node must find that object in a directory store, and write one among the segments.
func (s Settings) examineArchiveStore(ctx context.Context, cfg *archive.Config) (r target.Report) {
	if cfg.LocalDir != "" {
		return target.Report{Facts: []string{"uses the default directory " + cfg.LocalDir}}
	}
	key, isDirectory := probePrefix+rand.Text(), strings.HasPrefix(cfg.Store.URL, "file:")
	// A bucket policy may allow only the prefix. In a directory, the prefix would be created for
	// the user who runs the check, and the daemon could not write there.
	if !isDirectory {
		key = cfg.Prefix + key
	}
	store, err := objectstore.Open(ctx, cfg.Store, s3store.Driver{})
	probe := objectstore.Probe{Store: store, Key: key}
	if err == nil {
		defer func() { _ = store.Close() }()
		err = probe.Write(ctx)
	}
	if err == nil {
		if isDirectory && s.worker().HasPeers {
			r = s.examineSharing(ctx, cfg, key)
		}
		err = cmp.Or(probe.Read(ctx), probe.List(ctx), store.Delete(ctx, key))
	}
	if err != nil {
		r.Found = append(r.Found, event.Finding{Fatal: true, Text: err.Error()})
	} else {
		r.Facts = append(r.Facts, "allowed in "+cfg.Store.URL+": write, read, list, delete")
	}
	return r
}

const (
	probePrefix  = "cdcd-check-"    // starts the name of a test object
	probeTimeout = 10 * time.Second // limits the wait for one node
	repeatCheck  = "repeat the check on a node, while all nodes are running"
)

// examineSharing asks each node to read the test object, and then to write one.
func (s Settings) examineSharing(ctx context.Context, cfg *archive.Config, key string) (r target.Report) {
	client, err := cluster.Dial(ctx, s.Config.ClusterConfig())
	if err != nil {
		return target.Report{Found: []event.Finding{{Text: "cannot verify that the nodes share the directory: " + err.Error(), Fix: repeatCheck}}}
	}
	defer func() { _ = client.Close() }()
	var sharing []string
	for _, node := range slices.Sorted(maps.Keys(s.Config.Cluster.Peers)) {
		limited, cancel := context.WithTimeout(ctx, probeTimeout)
		problem, err := client.ReadProbe(limited, node, cfg.UnresolvedURL, key)
		cancel()
		switch {
		case err != nil:
			r.Found = append(r.Found, event.Finding{Text: fmt.Sprintf("cannot verify that node %s shares the directory: %v", node, err), Fix: repeatCheck})
		case problem != "":
			r.Found = append(r.Found, event.Finding{
				Fatal: true, Text: fmt.Sprintf("node %s does not share the directory: %s", node, problem),
				Fix: "mount one directory on all nodes, or set cdcd.archive.store.url=s3://bucket/prefix",
			})
		default:
			r.Facts, sharing = append(r.Facts, "node "+node+" shares the directory"), append(sharing, node)
		}
	}
	r.Found = append(r.Found, examineWriting(ctx, client, sharing, cfg.UnresolvedURL, cfg.Prefix+key)...)
	return r
}

// examineWriting asks each node to write the same test object, so that each writes into the
// directories that an earlier one has created. The last writer removes the object.
func examineWriting(ctx context.Context, client *cluster.Client, nodes []string, url, key string) (found []event.Finding) {
	var writer string
	ask := func(node string, remove bool) {
		limited, cancel := context.WithTimeout(ctx, probeTimeout)
		defer cancel()
		switch problem, err := client.WriteProbe(limited, node, url, key, remove); {
		case err != nil:
			found = append(found, event.Finding{Text: fmt.Sprintf("cannot verify that node %s can write to the directory: %v", node, err), Fix: repeatCheck})
		case problem != "":
			found = append(found, event.Finding{
				Fatal: true, Text: fmt.Sprintf("node %s cannot write to the directory: %s", node, problem),
				Fix: "put the nodes' users into the directory's group, and run chmod -R g+rwX and chmod g+s on it; with systemd, also add it to ReadWritePaths",
			})
		default:
			writer = node
		}
	}
	for _, node := range nodes {
		ask(node, false)
	}
	if writer != "" {
		ask(writer, true)
	}
	return found
}

// openProbeStore opens the directory store of a test object.
func (r *runner) openProbeStore(ctx context.Context, url string) (objectstore.Store, error) {
	url, err := r.worker.References.Resolve(url)
	if url = strings.TrimSpace(url); err != nil || !strings.HasPrefix(url, "file:") {
		return nil, errors.New("its cdcd.archive.store.url does not resolve to a directory")
	}
	return objectstore.Open(ctx, objectstore.Config{URL: url}, s3store.Driver{})
}

// WriteProbe writes or removes the test object of examineWriting. Its errors are like ReadProbe's.
func (r *runner) WriteProbe(ctx context.Context, url, key string, remove bool) error {
	if !strings.HasPrefix(path.Base(key), probePrefix) {
		return errors.New("the object key is not that of a test file; report this as a bug in cdcd")
	}
	store, err := r.openProbeStore(ctx, url)
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	if remove {
		err = store.Delete(ctx, key)
	} else {
		err = objectstore.Probe{Store: store, Key: key}.Write(ctx)
	}
	if cause, ok := errors.AsType[syscall.Errno](err); ok {
		return cause
	} else if err != nil {
		return errors.New("the test file was not written to the archive directory")
	}
	return nil
}

// ReadProbe reads the test object of examineArchive. Its errors omit the resolved URL, because a
// reference may name a secret.
func (r *runner) ReadProbe(ctx context.Context, url, key string) error {
	store, err := r.openProbeStore(ctx, url)
	if err != nil {
		return err
	}
	defer func() { _ = store.Close() }()
	switch err := (objectstore.Probe{Store: store, Key: key}).Read(ctx); {
	case errors.Is(err, fs.ErrPermission):
		return errors.New("it lacks the permission to read the test file; run the check as the daemon's user")
	case err != nil:
		return errors.New("it cannot find the test file")
	}
	return nil
}
