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
	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/snapshot"
)

// Notified is a notification as it is kept, without row values.
type Notified struct {
	ID        string            `json:"id"`
	Aggregate string            `json:"aggregateType"`
	Type      string            `json:"type"`
	Data      map[string]string `json:"additionalData,omitempty"`
	Millis    int64             `json:"timestamp"` // since the epoch
}

// notifications sends what a session of a connector has to tell to the channels that
// are enabled.
type notifications struct {
	printer *format.Notifications // nil without the channel sink
	log     *zap.Logger           // nil without the channel log
	kept    *keptNotifications    // nil without the channel jmx
	webhook *webhook              // nil without the channel http

	prefix   string // topic.prefix, which notifications call the connector's name
	resolves bool   // collectionsResolved is told
}

// collectionsResolved follows STARTED from Debezium 3.7 on, and names the snapshot's tables.
const collectionsResolved = "DATA_COLLECTIONS_RESOLVED"

// notifications are those of a session; nil where no channel is enabled.
func (s *session) notifications() *notifications {
	cfg := s.cfg.Notifications
	if !cfg.Enabled() {
		return nil
	}
	n := &notifications{prefix: s.cfg.Format.TopicPrefix, resolves: s.cfg.Format.Release == format.Debezium37}
	if !cfg.Webhook.URL.IsZero() {
		n.webhook = &webhook{cfg: cfg.Webhook, queue: &s.notified.unposted, log: s.deps.Logger}
	}
	if cfg.Topic != "" {
		n.printer = s.json.Notifications(cfg.Topic)
	}
	if cfg.Log {
		n.log = s.deps.Logger
	}
	if cfg.Keep {
		n.kept = &s.notified
	}
	return n
}

// send gives a notification to the channels beside Kafka, and returns its record, if it has
// one. A record that a crash loses is created again, with a new id unless the id is a signal's.
func (n *notifications) send(ctx context.Context, told event.Notification) []pipeline.EncodeFunc {
	if told.ID == "" {
		told.ID = uuid.NewString()
	}
	ms := time.Now().UnixMilli()
	data := withoutKeys(told.Data)
	if n.log != nil {
		n.log.Info("notification", zap.String("id", told.ID), zap.String("about", told.Aggregate), zap.String("type", told.Type), zap.Any("data", data))
	}
	if n.kept != nil {
		n.kept.add(Notified{ID: told.ID, Aggregate: told.Aggregate, Type: told.Type, Data: data, Millis: ms})
	}
	if n.webhook != nil {
		all := map[string]string{"connector_name": n.prefix}
		maps.Copy(all, told.Data)
		n.webhook.send(ctx, Notified{ID: told.ID, Aggregate: told.Aggregate, Type: told.Type, Data: all, Millis: ms})
	}
	if n.printer == nil {
		return nil
	}
	return []pipeline.EncodeFunc{func(b *format.Batch) error { return n.printer.Append(b, told, ms) }}
}

// sendFromSource is send for a notification among a pipeline's items.
func (n *notifications) sendFromSource(ctx context.Context, item event.Notification) []pipeline.EncodeFunc {
	records := n.send(ctx, item)
	if item.Type == event.Started && n.resolves { // an incremental snapshot; the item lists its tables
		item.Type = collectionsResolved
		records = append(records, n.send(ctx, item)...)
	}
	return records
}

// withoutKeys leaves out what is a row value.
func withoutKeys(data map[string]string) map[string]string {
	left := maps.Clone(data)
	delete(left, event.LastProcessedKey)
	delete(left, event.MaximumKey)
	return left
}

// tell gives notifications of the initial snapshot to the sink, beside a pipeline. A
// state must follow.
func (s *session) tell(ctx context.Context, types ...string) error {
	return s.tellWith(ctx, nil, types...)
}

// tellResolved tells which tables a snapshot has that has just started.
// Source: RelationalSnapshotChangeEventSource.determineCapturedTables.
func (s *session) tellResolved(ctx context.Context, b *startPoint, has func(schema.ID) bool) error {
	if n := s.notifications(); n == nil || !n.resolves {
		return nil
	}
	var names []string
	for _, t := range b.tracker.Tables() {
		if has(t.ID) {
			names = append(names, t.ID.String())
		}
	}
	slices.Sort(names)
	return s.tellWith(ctx, map[string]string{event.DataCollections: strings.Join(names, ",")}, collectionsResolved)
}

// tellWith is tell of notifications that have data.
func (s *session) tellWith(ctx context.Context, data map[string]string, types ...string) error {
	n := s.notifications()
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
	return s.out.Append(ctx, &b)
}

// tellFirst gives the sink what comes with the first state. Of a copy the end is told
// after its rows.
// Source: AbstractSnapshotChangeEventSource.execute.
func (s *session) tellFirst(ctx context.Context, b *startPoint) error {
	begins, ends := []string{event.Started}, []string{event.Completed}
	if b.anew {
		begins = []string{event.Aborted, event.Started}
	}
	if b.copy != nil {
		ends = nil
	}
	if err := s.tell(ctx, begins...); err != nil {
		return err
	}
	if err := s.tellResolved(ctx, b, s.lists); err != nil {
		return err
	}
	if err := s.publishFound(ctx, b); err != nil {
		return fmt.Errorf("publish the tables found: %w", err)
	}
	return s.tell(ctx, ends...)
}

// tellSkipped tells that a connector that is started goes on from a state after a
// copy.
func (s *session) tellSkipped(ctx context.Context, b *startPoint) error {
	if err := s.tell(ctx, event.Skipped); err != nil || s.cfg.Notifications.Topic == "" {
		return err
	}
	return s.out.Commit(ctx, b.state)
}

// notices are those of the copy of a connector that begins; nil where nobody is told.
// They name the tables that are to be copied, and where it is gone on with those that
// were copied before, too.
func (s *session) notices() *snapshot.Notices {
	if !s.cfg.Notifications.Enabled() {
		return nil
	}
	var tables []schema.ID
	listed := map[schema.ID]bool{}
	for _, t := range s.at.tracker.Tables() {
		if s.lists(t.ID) {
			tables, listed[t.ID] = append(tables, t.ID), true
		}
	}
	for _, p := range s.at.copy.progress.Tables {
		if !listed[p.ID] {
			tables = append(tables, p.ID) // it is gone
		}
	}
	return s.noticesOf(tables, s.at.copy.gone)
}

// noticesOf has a copy of tables tell what it does; nil where nobody is told. The table
// of signals, whose rows are not copied, is named where a table ends. In which order
// Debezium names the tables depends on the collection that it has them in.
// Source: RelationalSnapshotChangeEventSource.createLegacyDataEvents and
// createChunkedDataEvents.
func (s *session) noticesOf(tables []schema.ID, gone []*event.TableProgress) *snapshot.Notices {
	if !s.cfg.Notifications.Enabled() {
		return nil
	}
	tables = slices.Clone(tables)
	names := func() (names []string) {
		for _, id := range tables {
			names = append(names, id.String())
		}
		return names
	}
	n := &snapshot.Notices{Parts: s.cfg.Snapshot.Divides(), Gone: gone}
	s.cfg.Filter.Sort(tables)
	n.Ends = strings.Join(names(), ",")
	tables = slices.DeleteFunc(tables, s.cfg.Filter.Signals)
	s.cfg.Snapshot.Arrange(s.cfg.Filter, tables, s.rowCounts)
	ordered := java.HashSetOf
	if n.Parts {
		ordered = java.ConcurrentOrder
	}
	n.Begins = strings.Join(ordered(names()), ",")
	return n
}

// mostKept is how many notifications are kept.
const mostKept = 64

// keptNotifications outlast a session: the newest ones, and those that wait to be posted.
type keptNotifications struct {
	mu  sync.Mutex // guards all
	all []Notified // oldest first; never changed where it is

	unposted postQueue
}

func (k *keptNotifications) add(n Notified) {
	k.mu.Lock()
	defer k.mu.Unlock()
	first := max(0, len(k.all)+1-mostKept)
	k.all = append(slices.Clone(k.all[first:]), n)
}

func (k *keptNotifications) list() []Notified {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.all
}
