package released_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/test/suite/released"
	"cdcd/sink/kafka"
)

// TestStored_Level4Fields is like TestStored_Level3Fields, for release 0.4.
func TestStored_Level4Fields(t *testing.T) {
	const offset, note = "/offset/", "/marks/topics//"
	requireFields(t, released.V04, "marks", []string{
		offset + "pos/fingerprint", offset + "dead_letter_total", offset + "snapshot_letters",
		offset + "snapshot/views/omitted", offset + "snapshot/views/drops", offset + "signals/suspended", offset + "signals/receipts",
		"/tables/definition/pruned", "/marks/put/truncated", "/marks/ends", "/marks/backup",
		note + "history-start", note + "schema-checkpoints", note + "cascade-horizon", note + "cascade-keys/shop.cards",
		note + "former-columns/shop.accounts", note + "key-format/shop.accounts",
	})
}

// TestStored_MarkBackup restores the marks and notes from each release's state topics, as after the
// loss of a data directory. They must equal those in the release's raft state.
func TestStored_MarkBackup(t *testing.T) { forEachReleaseSince(t, released.V04, testMarkBackup) }

func testMarkBackup(t *testing.T, release released.Release) {
	t.Helper()
	k := unpacked(t, release, "marks")
	broker := k.broker(t)
	for _, name := range []string{"marked", "repairs", "letters"} {
		out, err := kafka.OpenTransactional(t.Context(), kafka.TxnConfig{Config: kafka.Config{Brokers: broker.Brokers()}, Connector: name, Cluster: k.Cluster})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = out.Close() })
		restored, want := mark.NewRecorder(mark.Config{}), k.State.Connectors[name].Marks
		if err := restored.Attach(soon(t), out, k.Topics[name].State.(map[string]any)["mark_stamp"].(string)); err != nil {
			t.Fatal(err)
		}
		topics := restored.Topics()
		for _, n := range restored.ListNotes() {
			topics[n.String()] = restored.ReadNote(n)
		}
		if unreadable := note.FindUnreadable(restored); len(unreadable) > 0 {
			t.Errorf("%s: cannot read the notes %v", name, unreadable)
		}
		if diff := cmp.Diff([]any{want["put"], want["topics"]}, plain(t, []any{restored.List(), topics})); diff != "" {
			t.Errorf("%s: the marks or notes differ (-want +got):\n%s", name, diff)
		}
	}
}

// TestResumed_Marks requires that a daemon lists each release's marks, and the results of its
// repairs, which are stored in notes.
func TestResumed_Marks(t *testing.T) { forEachReleaseSince(t, released.V04, testResumedMarks) }

func testResumedMarks(t *testing.T, release released.Release) {
	t.Helper()
	d := unpacked(t, release, "marks").resume(t)
	d.AwaitMarks("marked", "accounts values", "bulk removed", "cards cascade")
	d.AwaitMarks("repairs", "bulk removed", "bulk verify")
	r := &reader{t: t, release: release, http: d.HTTP()}
	r.try("GET /connectors/repairs/verifications", []string{`:"repaired"`, `"deletes":20`})
	stopAndCheckLog(t, d)
}
