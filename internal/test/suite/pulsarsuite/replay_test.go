package pulsarsuite

import (
	"encoding/base64"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"cdcd/internal/test/env/mysqltest"
)

// replayRig makes the connectors of a node read changes again, and counts their messages.
type replayRig struct {
	*node

	t       *testing.T
	outputs []*output
	inserts int
}

// output is a topic to which each insert adds perInsert messages.
type output struct {
	*connector

	topic           string
	perInsert, want int
}

// countStreamed returns the number of messages with an id. The ids must be distinct.
func (o *output) countStreamed() int {
	seen := map[string]bool{}
	for _, m := range o.read(o.topic) {
		if id := m.Properties[messageID]; seen[id] {
			o.t.Fatalf("%s: duplicate of %s with key %s", o.topic, id, m.Key)
		} else if id != "" {
			seen[id] = true
		}
	}
	return len(seen)
}

// enableArchive keeps the archive outside the data directory, which crash replaces.
func (c *connector) enableArchive() {
	c.Write(c.name+".key", base64.StdEncoding.EncodeToString([]byte("a key of 32 bytes for tests only")))
	maps.Copy(c.props, map[string]string{
		"cdcd.archive.enabled": "true", "cdcd.archive.segment.ms": "200", "cdcd.archive.store.url": "file://" + c.createDirectory("archive"),
		"cdcd.archive.keys": "${file:" + filepath.Join(c.Dir, c.name+".key") + "}",
	})
}

func (r *replayRig) run() {
	file, offset := r.binlogEnd()
	for _, c := range r.connectors {
		c.await("caught up", func() bool { return strings.HasPrefix(r.Part(c.name).Position, file+":"+offset) })
	}
	r.Stop()
	for _, o := range r.outputs {
		o.want = o.countStreamed()
	}
	data, saved := filepath.Join(r.Dir, "data"), r.t.TempDir()
	must(r.t, os.CopyFS(saved, os.DirFS(data)))
	// crash also restores the saved position, so that the replay does not depend on timing.
	crash := func() {
		r.Kill()
		must(r.t, os.RemoveAll(data))
		must(r.t, os.CopyFS(data, os.DirFS(saved)))
	}
	r.startAndInsert("a graceful stop")
	r.Kill()
	r.startAndInsert("a kill")
	crash()
	r.startAndInsert("a kill before the position was stored")
	r.purgeArchived()
	crash()
	r.startAndInsert("a kill and a purge")

	for _, c := range r.connectors {
		c.stop()
		c.request(http.MethodPatch, "/offsets",
			fmt.Sprintf(`{"offsets":[{"partition":{"server":%q},"offset":{"file":%q,"pos":%s}}]}`, c.name, file, offset))
		c.request(http.MethodPut, "/resume", "")
	}
	r.expectInserts("an offset reset", r.inserts)
	r.Stop()
	for _, o := range r.outputs {
		if got := o.countStreamed(); got != o.want {
			r.t.Errorf("%s: got %d streamed messages in total, want %d", o.topic, got, o.want)
		}
	}
	if _, fields, found := strings.Cut(r.Log.String(), "duplicate Pulsar messages are possible"); found {
		r.t.Errorf("a read-back was incomplete: %.300s", fields)
	}
}

func (r *replayRig) startAndInsert(after string) {
	r.t.Helper()
	r.Start()
	r.inserts++
	for _, c := range r.connectors {
		size := 1
		if r.inserts == 1 && slices.Contains([]string{"store", "chunks"}, c.name) {
			size = oversized
		}
		c.exec(fmt.Sprintf("INSERT INTO t VALUES (%d, REPEAT('x', %d))", 1000+r.inserts, size))
	}
	r.expectInserts(after, 1)
}

// expectInserts waits for the messages of n more inserts in each output.
func (r *replayRig) expectInserts(after string, n int) {
	r.t.Helper()
	for _, o := range r.outputs {
		o.want += n * o.perInsert
		o.await(o.topic+" complete after "+after, func() bool { return o.countStreamed() >= o.want })
		if got := o.countStreamed(); got != o.want {
			r.t.Fatalf("%s: got %d streamed messages after %s, want %d", o.topic, got, after, o.want)
		}
	}
}

func (r *replayRig) binlogEnd() (file, offset string) {
	rows, err := mysqltest.Query(r.t.Context(), r.server.DB(r.t), "SHOW BINARY LOGS")
	must(r.t, err)
	last := rows[len(rows)-1]
	return last[0].String, last[1].String
}

// purgeArchived starts a binlog file, and purges the earlier ones once they are archived.
func (r *replayRig) purgeArchived() {
	r.server.Exec(r.t, "FLUSH LOCAL BINARY LOGS")
	file, _ := r.binlogEnd()
	for _, c := range r.connectors {
		c.await("archived up to "+file, func() bool {
			status, _ := r.Status()
			return status.Cluster.Connectors[c.name].Source.Archive.File == file
		})
	}
	r.Until(waitLimit, "the old files are purged", func() bool {
		r.server.Exec(r.t, "PURGE BINARY LOGS TO '"+file+"'")
		files, err := r.server.Binlogs()
		return err == nil && len(files) == 1
	})
}
