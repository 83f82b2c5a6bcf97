package connector

import (
	"cmp"
	"context"
	"fmt"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/sink/target"
)

// chooseKeys decides whether record keys are encoded as in Debezium or as in cdcd 0.2. It
// stores the choice in t.state and rebuilds the encoder if needed. It returns true if
// cdcd.key.compatibility has changed the encoding since the connector's previous run.
func (s *session) chooseKeys(ctx context.Context, t *takeover) (changed bool, err error) {
	// Keep the stored key encoding until the cluster upgrade is finalized, because the
	// connector may still move to a node that runs cdcd 0.2.
	t.state.Keys = recordedKeys(t.known, t.last)
	if s.isFinalized() {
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

// switchFormat selects the record format for this run of the connector. With legacy=true,
// record keys are encoded as in cdcd 0.2. Otherwise the configured format is used unchanged.
func (s *session) switchFormat(legacy bool) error {
	s.cfg.Format = s.configured
	if !legacy {
		return nil
	}
	f, warnings, err := s.cfg.LegacyFormat()
	if err != nil {
		return fmt.Errorf("cannot keep the record key encoding of cdcd 0.2 with this configuration; change the configuration, or set cdcd.key.compatibility=debezium: %w", err)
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

// inferKeys chooses the record key encoding if none is stored. A connector that has committed
// before gets cdcd 0.2's encoding. A new connector gets Debezium's.
//
// After an offset reset, a connector counts as having committed if it has both a stored state
// and a schema history. The state alone may have been imported by an operator. The history
// alone may have been written before the first commit.
func inferKeys(known Stored, last *target.StateRecord) event.KeyVersion {
	if last != nil || known.State.Schema != 0 || known.Writer > 0 && known.Tables > 0 {
		return event.LegacyKeys
	}
	return event.DebeziumKeys
}

// keysAfterReset returns the record key encoding to store with an offset reset. A connector
// that has never run gets Debezium's encoding. Leaving the encoding unset would be unsafe:
// after a crash during the first start, inferKeys would choose cdcd 0.2's encoding.
func (s Offsets) keysAfterReset() event.KeyVersion {
	if s.Unread != nil && s.Delivery != config.Disabled {
		// The key encoding cannot be determined without the state topic. The connector
		// determines it at its next start.
		return s.Raft.State.Keys
	}
	return cmp.Or(recordedKeys(s.Raft, s.Kafka.Last), inferKeys(s.Raft, s.Kafka.Last))
}
