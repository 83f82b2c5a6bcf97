package e2e

import (
	"path/filepath"
	"testing"
)

// A blocking snapshot ends the stream that received its signal, and an unknown table is an
// error. Neither may leave the line in the file.
func TestSignalFile_RunsOnce(t *testing.T) {
	t.Parallel()
	forEachRewindRig(t, func(r *rewindRig) {
		r.server.Exec(r.t, "GRANT RELOAD ON *.* TO "+r.props["database.user"]) // for a snapshot without GTIDs
		r.props["signal.enabled.channels"], r.props["signal.file"] = "file", filepath.Join(r.Dir, "signals")
		r.Connector("it", r.props)
		r.Start()
		r.streams("it")
		r.Write("signals", `{"type": "execute-snapshot", "data": {"type": "blocking", "data-collections": ["r.t", "r.missing"]}}
{"type": "execute-snapshot", "data": {"data-collections": ["r.missing"]}}
{"type": "log", "data": {"message": "last line"}}
`)
		r.Logs("last line")
		r.Logs("the blocking snapshot has ended")
		r.drain()
		r.expectLoggedOnce("starting a blocking snapshot")
	})
}
