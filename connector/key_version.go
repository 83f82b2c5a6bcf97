package connector

import (
	"cmp"
	"context"
	"fmt"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// chooseKeys decides whether record keys are encoded as in Debezium or as in cdcd 0.2, stores
// the choice in t.state and rebuilds the encoder if needed. It reports whether
// cdcd.key.compatibility selects a different encoding than earlier sessions used.
func (s *session) chooseKeys(ctx context.Context, t *takeover) (changed bool, err error) {
	// Keep the stored key encoding until the cluster upgrade is finalized, because the
	// connector may still move to a node that runs cdcd 0.2.
	t.state.Keys = recordedKeys(t.known, t.last)
	if store, ok := s.deps.Store.(Clustered); !ok || store.Level() >= offsets.Level3 {
		earlier := cmp.Or(t.state.Keys, inferKeys(t.known, t.last))
		t.state.Keys = cmp.Or(s.cfg.Keys, earlier)
		changed = t.state.Keys != earlier
	}
	legacy := t.state.Keys != event.DebeziumKeys || s.cfg.Keys == event.LegacyKeys
	if legacy == s.cfg.Format.LegacyKeys {
		return changed, nil
	}
	if err := s.switchFormat(legacy); err != nil {
		return false, err
	}
	s.encoder, err = s.newEncoder(ctx)
	return changed, err
}

// switchFormat sets the session's record format to the configured one or, if legacy is true, to
// the variant that encodes keys as cdcd 0.2 did.
func (s *session) switchFormat(legacy bool) error {
	s.cfg.Format = s.configured
	if !legacy {
		return nil
	}
	f, warnings, err := s.cfg.LegacyFormat()
	if err != nil {
		return fmt.Errorf("cannot keep the keys of release 0.2 with this configuration; change it, or set cdcd.key.compatibility=debezium: %w", err)
	}
	s.cfg.Format = f
	for _, w := range warnings {
		s.deps.Logger.Warn("connector property", zap.Stringer("warning", w))
	}
	return nil
}

// recordedKeys returns the record key encoding that was most recently stored in raft or Kafka,
// or "" if there is none. The second argument is the latest record in the state topic, or nil.
func recordedKeys(known Stored, last *target.StateRecord) event.KeyVersion {
	switch {
	case last == nil:
		return known.State.Keys
	case known.Writer > last.Session:
		return cmp.Or(known.State.Keys, last.State.Keys)
	}
	return cmp.Or(last.State.Keys, known.State.Keys)
}

// inferKeys returns the record key encoding of a connector that has not stored one: that of
// cdcd 0.2 if the connector has ever committed, and Debezium's otherwise. After an offset
// reset, only a stored state and a schema history together prove a commit. An operator may have
// imported the state, and the history is written before the first commit.
func inferKeys(known Stored, last *target.StateRecord) event.KeyVersion {
	if last != nil || known.State.Schema != 0 || known.Writer > 0 && known.Tables > 0 {
		return event.LegacyKeys
	}
	return event.DebeziumKeys
}

// keysAfterReset returns the record key encoding to store with an offset reset. For a connector
// that has never run, it explicitly selects Debezium's encoding. Otherwise, after a crash
// during the first start, inferKeys would mistake the connector for one created by cdcd 0.2.
func (s Offsets) keysAfterReset() event.KeyVersion {
	if s.Unread != nil && s.Delivery != config.Disabled {
		// The state topic is unreadable now, so leave the decision to the connector's next
		// start.
		return s.Raft.State.Keys
	}
	return cmp.Or(recordedKeys(s.Raft, s.Kafka.Last), inferKeys(s.Raft, s.Kafka.Last))
}
