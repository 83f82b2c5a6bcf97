package snapshot

import (
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/schema"
)

// NotificationConfig configures a snapshot's Debezium-compatible progress notifications. Their
// chunk indexes refer to a table's key ranges, which are renumbered when an interrupted
// snapshot resumes.
//
// Source: RelationalSnapshotChangeEventSource.
type NotificationConfig struct {
	// Begins is the data_collections value in the notification that a table has started.
	Begins string
	// Ends is the data_collections value in the notification that a table or key range is
	// complete.
	Ends  string
	Parts bool // also send notifications for each key range of a table
	// Gone lists the tables that no longer need a snapshot, because all their rows will be
	// streamed from the binlog. Those in [Config.Missing] are reported as UNKNOWN_SCHEMA.
	Gone []*event.TableProgress
}

// notify queues a snapshot progress notification, which [Reader.Next] returns later. The caller
// must queue an event.Commit after the notification.
func (r *Reader) notify(kind string, data map[string]string) {
	r.ready = append(r.ready, event.Notification{Aggregate: event.InitialSnapshot, Type: kind, Data: data})
}

// notifySkippedTables queues completion notifications for the tables that no longer need a
// snapshot.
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

// notifyPartStarted queues the in-progress notifications for the key range p and for its table,
// each only once.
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

// notifyPartCompleted queues a notification that the key range p is complete. If p completes
// its table or the whole snapshot, it queues those notifications too.
func (r *Reader) notifyPartCompleted(p *part) {
	n, t := r.cfg.Notices, p.table
	t.completedRows += p.rows
	if n == nil {
		return
	}
	if n.Parts {
		r.notify(event.ChunkCompleted, p.addChunkIndex(r.completionData(t.Table.Table.ID)))
	}
	if !t.isRead() {
		return
	}
	r.notifyTableCompleted(t.Table.Table.ID, t.completedRows)
	r.notifyCompleted()
}

func (r *Reader) notifyTableStarted(id schema.ID) {
	r.notify(event.InProgress, map[string]string{event.CurrentCollection: id.String(), event.DataCollections: r.cfg.Notices.Begins})
}

func (r *Reader) notifyTableCompleted(id schema.ID, rows int64) {
	data := r.completionData(id)
	data[event.RowsScanned] = strconv.FormatInt(rows, 10)
	if r.cfg.Missing[id] {
		data[event.ScanStatus] = "UNKNOWN_SCHEMA"
	}
	r.notify(event.ScanCompleted, data)
}

// completionData returns the fields that the completion notifications of tables and key ranges
// have in common.
func (r *Reader) completionData(id schema.ID) map[string]string {
	return map[string]string{event.ScannedCollection: id.String(), event.DataCollections: r.cfg.Notices.Ends, event.ScanStatus: "SUCCEEDED"}
}

// notifyCompleted reports the completion of the snapshot, only once, if every table has been read.
func (r *Reader) notifyCompleted() {
	if r.cfg.Notices != nil && !r.notified && r.progress.IsComplete() {
		r.notified = true
		r.notify(event.Completed, nil)
	}
}

// addChunkIndex adds the chunk index and the table's chunk count to a notification's data. Each
// key range counts as one chunk.
func (p *part) addChunkIndex(data map[string]string) map[string]string {
	data[event.ChunkIndex] = strconv.Itoa(slices.Index(p.table.parts, p))
	data[event.TotalChunks] = strconv.Itoa(len(p.table.parts))
	return data
}
