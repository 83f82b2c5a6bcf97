package connector

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/webhook"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/snapshot"
)

// Notification is a Debezium snapshot notification. Row values are removed from Data before a
// notification is shown in a connector's status.
type Notification struct {
	ID        string            `json:"id"`
	Aggregate string            `json:"aggregateType"`
	Type      string            `json:"type"`
	Data      map[string]string `json:"additionalData,omitempty"`
	Millis    int64             `json:"timestamp"` // Unix time in milliseconds
}

// notifier sends a session's notifications to the enabled channels.
type notifier struct {
	printer *format.Notifications // nil unless the "sink" channel is enabled
	log     *zap.Logger           // nil unless the "log" channel is enabled
	buffer  *notificationBuffer   // nil unless the "jmx" channel is enabled
	webhook *webhook.Channel      // nil unless the "http" channel is enabled

	prefix   string // topic.prefix, which notifications use as the connector name
	resolves bool   // whether to send DATA_COLLECTIONS_RESOLVED
}

// collectionsResolved is the notification type that lists a snapshot's tables. Debezium 3.7 and
// later send it after STARTED.
const collectionsResolved = "DATA_COLLECTIONS_RESOLVED"

// newNotifier returns the session's notifier, or nil if no channel is enabled.
func (s *session) newNotifier() *notifier {
	cfg := s.cfg.Notifications
	if !cfg.Enabled() {
		return nil
	}
	n := &notifier{prefix: s.cfg.Format.TopicPrefix, resolves: s.cfg.Format.Release == format.Debezium37}
	if !cfg.Webhook.URL.IsZero() {
		n.webhook = &webhook.Channel{Config: cfg.Webhook, Queue: &s.status.notifications.posts, Logger: s.log}
	}
	if cfg.Topic != "" {
		n.printer = s.encoder.Notifications(cfg.Topic)
	}
	if cfg.Log {
		n.log = s.log
	}
	if cfg.Keep {
		n.buffer = &s.status.notifications
	}
	return n
}

// send delivers a notification to all enabled channels except Kafka. For Kafka, it returns a
// function that encodes the record. If a crash loses that record, the notification is sent
// again. It then has a new ID, unless the ID came from a signal.
func (n *notifier) send(ctx context.Context, item event.Notification) []pipeline.EncodeFunc {
	if item.ID == "" {
		item.ID = uuid.NewString()
	}
	ms := time.Now().UnixMilli()
	data := withoutKeys(item.Data)
	if n.log != nil {
		n.log.Info("notification", zap.String("id", item.ID), zap.String("about", item.Aggregate), zap.String("type", item.Type), zap.Any("data", data))
	}
	if n.buffer != nil {
		n.buffer.add(Notification{ID: item.ID, Aggregate: item.Aggregate, Type: item.Type, Data: data, Millis: ms})
	}
	if n.webhook != nil {
		all := map[string]string{"connector_name": n.prefix}
		maps.Copy(all, item.Data)
		n.webhook.Send(ctx, item.Type, Notification{ID: item.ID, Aggregate: item.Aggregate, Type: item.Type, Data: all, Millis: ms})
	}
	if n.printer == nil {
		return nil
	}
	return []pipeline.EncodeFunc{func(b *format.Batch) error { return n.printer.Append(b, item, ms) }}
}

// sendFromSource sends a notification that was emitted by the stream or a snapshot reader.
// After STARTED it also sends DATA_COLLECTIONS_RESOLVED, if enabled.
func (n *notifier) sendFromSource(ctx context.Context, item event.Notification) []pipeline.EncodeFunc {
	records := n.send(ctx, item)
	// Reuse the data of STARTED. Here that notification always comes from an incremental
	// snapshot, so it already lists the tables.
	if item.Type == event.Started && n.resolves {
		item.Type = collectionsResolved
		records = append(records, n.send(ctx, item)...)
	}
	return records
}

// withoutKeys returns a copy of data without the entries that contain row values.
func withoutKeys(data map[string]string) map[string]string {
	left := maps.Clone(data)
	delete(left, event.LastProcessedKey)
	delete(left, event.MaximumKey)
	return left
}

// notifyResolved sends the notification that lists the tables of a newly started snapshot.
// Source: RelationalSnapshotChangeEventSource.determineCapturedTables.
func (s *session) notifyResolved(ctx context.Context, b *startPoint, has func(schema.ID) bool) error {
	if n := s.newNotifier(); n == nil || !n.resolves {
		return nil
	}
	names := tableNames(routing.SelectIDs(b.tracker.Tables(), has))
	slices.Sort(names)
	return s.notify(ctx, map[string]string{event.DataCollections: strings.Join(names, ",")}, collectionsResolved)
}

// notify sends notifications about the initial snapshot directly to the sink, bypassing the
// pipeline. data may be nil. The caller must then commit the connector state to the sink.
func (s *session) notify(ctx context.Context, data map[string]string, types ...string) error {
	n := s.newNotifier()
	if n == nil {
		return nil
	}
	var b format.Batch
	for _, t := range types {
		for _, encode := range n.send(ctx, event.Notification{Aggregate: event.InitialSnapshot, Type: t, Data: data}) {
			if err := encode(&b); err != nil {
				return err
			}
		}
	}
	if len(b.Records) == 0 {
		return nil
	}
	return s.out.sink.Append(ctx, &b)
}

// publishInitialRecords publishes the notifications and schema change records of a connector's
// first start. If a snapshot of the rows follows, the COMPLETED notification is not sent here
// but after the last row. Source: AbstractSnapshotChangeEventSource.execute.
func (s *session) publishInitialRecords(ctx context.Context, b *startPoint) error {
	begins, ends := []string{event.Started}, []string{event.Completed}
	if s.plan.AbortsSnapshot {
		begins = []string{event.Aborted, event.Started}
	}
	if b.snapshot != nil {
		ends = nil
	}
	if err := s.notify(ctx, nil, begins...); err != nil {
		return err
	}
	if err := s.notifyResolved(ctx, b, func(id schema.ID) bool { return inSnapshot(&s.cfg, id) }); err != nil {
		return err
	}
	if err := s.publishInitialSchema(ctx, b); err != nil {
		return fmt.Errorf("publish the initial table definitions: %w", err)
	}
	return s.notify(ctx, nil, ends...)
}

// notifySkipped sends the SKIPPED notification when a connector resumes without a snapshot.
func (s *session) notifySkipped(ctx context.Context, b *startPoint) error {
	if !s.plan.SkipsSnapshot {
		return nil
	}
	if err := s.notify(ctx, nil, event.Skipped); err != nil || s.cfg.Notifications.Topic == "" {
		return err
	}
	return s.out.commit(ctx, b.state)
}

// initialNotices returns the notification settings for the initial snapshot, or nil if
// notifications are disabled. The notifications of a resumed snapshot also list the tables that
// are already finished.
func (s *session) initialNotices() *snapshot.NotificationConfig {
	if !s.cfg.Notifications.Enabled() {
		return nil
	}
	var tables []schema.ID
	listed := map[schema.ID]bool{}
	for _, t := range s.at.tracker.Tables() {
		if inSnapshot(&s.cfg, t.ID) {
			tables, listed[t.ID] = append(tables, t.ID), true
		}
	}
	for _, p := range s.at.snapshot.progress.Tables {
		if !listed[p.ID] {
			tables = append(tables, p.ID) // the table no longer exists
		}
	}
	return s.newNotices(tables, s.at.snapshot.skipped)
}

// newNotices returns the notification settings for a snapshot of the given tables, or nil if
// notifications are disabled.
//
// Notifications list the tables in the iteration order of Debezium's Java collections. As in
// Debezium, the signal table is listed only in the notification that a table is complete.
// Source: RelationalSnapshotChangeEventSource.createLegacyDataEvents and
// createChunkedDataEvents.
func (s *session) newNotices(tables []schema.ID, gone []*event.TableProgress) *snapshot.NotificationConfig {
	if !s.cfg.Notifications.Enabled() {
		return nil
	}
	tables = slices.Clone(tables)
	n := &snapshot.NotificationConfig{Parts: s.cfg.Snapshot.Divides(), Gone: gone}
	s.cfg.Filter.Sort(tables)
	n.Ends = strings.Join(tableNames(tables), ",")
	tables = slices.DeleteFunc(tables, s.cfg.Filter.Signals)
	s.cfg.Snapshot.Arrange(s.cfg.Filter, tables, s.rowCounts)
	ordered := java.HashSetOf
	if n.Parts {
		ordered = java.ConcurrentOrder
	}
	n.Begins = strings.Join(ordered(tableNames(tables)), ",")
	return n
}

// maxRetainedNotifications limits the notifications retained for the status.
const maxRetainedNotifications = 64

// notificationBuffer holds the latest notifications and the pending HTTP posts. It is kept when
// the connector restarts after an error.
type notificationBuffer struct {
	mu     sync.Mutex     // guards recent
	recent []Notification // oldest first; never modified in place

	posts webhook.Queue
}

func (k *notificationBuffer) add(n Notification) {
	k.mu.Lock()
	defer k.mu.Unlock()
	first := max(0, len(k.recent)+1-maxRetainedNotifications)
	k.recent = append(slices.Clone(k.recent[first:]), n)
}

func (k *notificationBuffer) list() []Notification {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.recent
}
