package snapshot

import (
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/schema"
)

// NotificationConfig configures a snapshot's notifications. Parts are renumbered when a new session
// resumes the snapshot.
// Source: RelationalSnapshotChangeEventSource.
type NotificationConfig struct {
	Begins string // the value of data_collections when a table starts
	Ends   string // the value of data_collections when a table or part completes
	Parts  bool   // also send notifications for each part
	// Gone holds the progress of the tables that no longer need a snapshot, because all their
	// rows are in the stream.
	Gone []*event.TableProgress
}

// notify queues a notification. A commit must follow.
func (r *Reader) notify(kind string, data map[string]string) {
	r.ready = append(r.ready, event.Notification{Aggregate: event.InitialSnapshot, Type: kind, Data: data})
}

// notifySkippedTables reports the tables in NotificationConfig.Gone as completed.
func (r *Reader) notifySkippedTables() {
	if r.cfg.Notices == nil {
		return
	}
	for _, p := range r.cfg.Notices.Gone {
		if !p.Begun() {
			r.notifyTableStarted(p.ID)
		}
		r.notifyTableCompleted(p.ID, p.Rows)
	}
}

// notifyPartStarted reports the start of a part and of its table, each only once.
func (r *Reader) notifyPartStarted(p *part) {
	n, t := r.cfg.Notices, p.table
	if n == nil || p.notified {
		return
	}
	p.notified = true
	if !t.notified {
		t.notified = true
		r.notifyTableStarted(t.Table.Table.ID)
	}
	if n.Parts {
		r.notify(event.ChunkInProgress, p.addChunkIndex(map[string]string{
			event.CurrentCollection: t.Table.Table.ID.String(), event.RowsScanned: strconv.FormatInt(t.completedRows, 10),
		}))
	}
}

// notifyPartCompleted reports the completion of a part and, if it was the last, of its table
// and the snapshot.
func (r *Reader) notifyPartCompleted(p *part) {
	n, t := r.cfg.Notices, p.table
	t.completedRows += p.rows
	if n == nil {
		return
	}
	if n.Parts {
		r.notify(event.ChunkCompleted, p.addChunkIndex(r.completionData(t.Table.Table.ID)))
	}
	if unread := func(p *part) bool { return p.view == event.Unread }; slices.ContainsFunc(t.parts, unread) {
		return
	}
	r.notifyTableCompleted(t.Table.Table.ID, t.completedRows)
	if r.progress.Copied() {
		r.notifyCompleted()
	}
}

func (r *Reader) notifyTableStarted(id schema.ID) {
	r.notify(event.InProgress, map[string]string{event.CurrentCollection: id.String(), event.DataCollections: r.cfg.Notices.Begins})
}

func (r *Reader) notifyTableCompleted(id schema.ID, rows int64) {
	data := r.completionData(id)
	data[event.RowsScanned] = strconv.FormatInt(rows, 10)
	r.notify(event.ScanCompleted, data)
}

// completionData returns the data common to the completion notifications of tables and parts.
func (r *Reader) completionData(id schema.ID) map[string]string {
	return map[string]string{event.ScannedCollection: id.String(), event.DataCollections: r.cfg.Notices.Ends, event.ScanStatus: "SUCCEEDED"}
}

// notifyCompleted reports the completion of the snapshot, only once.
func (r *Reader) notifyCompleted() {
	if r.cfg.Notices != nil && !r.notified {
		r.notified = true
		r.notify(event.Completed, nil)
	}
}

// addChunkIndex adds the part's index and the number of parts to notification data.
func (p *part) addChunkIndex(data map[string]string) map[string]string {
	data[event.ChunkIndex] = strconv.Itoa(slices.Index(p.table.parts, p))
	data[event.TotalChunks] = strconv.Itoa(len(p.table.parts))
	return data
}
