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

// chooseKeys decides which keys the session writes, records them in t.state and adapts the
// encoder. It reports whether cdcd.key.compatibility changes the keys of the earlier sessions.
func (s *session) chooseKeys(ctx context.Context, t *takeover) (changed bool, err error) {
	// Until the cluster is finalized, the next session may run on a node of release 0.2.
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

// switchFormat replaces the format with the configured one, or with its legacy variant.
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

// recordedKeys returns the key version that was stored last, or "" if there is none. last is
// Kafka's state record, or nil.
func recordedKeys(known Stored, last *target.StateRecord) event.KeyVersion {
	switch {
	case last == nil:
		return known.State.Keys
	case known.Writer > last.Session:
		return cmp.Or(known.State.Keys, last.State.Keys)
	}
	return cmp.Or(last.State.Keys, known.State.Keys)
}

// inferKeys returns the key version of a connector that has no recorded one: that of release
// 0.2 if it has ever committed. A state alone does not prove that, because an operator may
// have imported it. Table versions alone do not either, because they precede the first commit.
// They outlast a reset, however.
func inferKeys(known Stored, last *target.StateRecord) event.KeyVersion {
	if last != nil || known.State.Schema != 0 || known.Writer > 0 && known.Tables > 0 {
		return event.LegacyKeys
	}
	return event.DebeziumKeys
}

// keysAfterReset returns the key version for a state that an operator stores. It marks a
// connector that has never run. Otherwise a crash during its first start would leave a state
// and table versions, as a reset of an old connector does.
func (s Offsets) keysAfterReset() event.KeyVersion {
	if s.Unread != nil && s.Delivery != config.Disabled {
		return s.Raft.State.Keys // the next session can read Kafka's record
	}
	return cmp.Or(recordedKeys(s.Raft, s.Kafka.Last), inferKeys(s.Raft, s.Kafka.Last))
}
