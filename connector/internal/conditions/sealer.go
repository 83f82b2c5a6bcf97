package conditions

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/property"
	"cdcd/event"
)

// maxBytes limits the conditions of one connector, because every stored position repeats them.
const maxBytes = 64 << 10

// lost is the number of a condition that could not be restored.
const lost = -1

// Sealer encrypts and decrypts one connector's conditions. It is not safe for concurrent use.
type Sealer struct {
	Connector string
	Key       property.Key
	Logger    *zap.Logger
	Finalized func() bool // reports whether the cluster can store event.Signals.Conditions
	InSink    bool        // the sink stores the conditions too, so only an offset reset needs them

	texts     []string // the conditions in sealed
	sealed    string
	finalized bool // the result of Finalized when sealed was set
}

// Seal returns the signals with their conditions moved to [event.Signals.Conditions]. It logs a warning
// if they cannot be stored. signals may be nil.
func (s *Sealer) Seal(signals *event.Signals) *event.Signals {
	if !signals.HasConditions() {
		s.texts = nil
		return signals
	}
	var texts []string
	next := mapConditions(signals, func(text string, number int) (string, int) {
		if text == "" {
			return "", number
		}
		if i := slices.Index(texts, text); i >= 0 {
			return "", i + 1
		}
		texts = append(texts, text)
		return "", len(texts)
	})
	if finalized := s.Finalized(); finalized != s.finalized || !slices.Equal(texts, s.texts) {
		var err error
		s.texts, s.finalized = texts, finalized
		if s.sealed, err = s.encrypt(); err != nil && !s.InSink {
			s.Logger.Warn("a restart will cancel the queued snapshots that have a condition", zap.Error(err))
		}
	}
	if !s.finalized {
		return signals.WithoutKeys() // an older node would ignore the numbers, and read all rows
	}
	next.Conditions = s.sealed
	return next
}

func (s *Sealer) encrypt() (string, error) {
	list, err := json.Marshal(s.texts)
	switch {
	case err != nil:
		return "", err
	case !s.finalized:
		return "", errors.New("storing conditions requires release 0.3 on all nodes; upgrade them and run cdcd cluster finalize")
	case s.Key.IsZero():
		return "", errors.New("cannot encrypt the conditions; set cluster.secret")
	case len(list) > maxBytes:
		return "", fmt.Errorf("the snapshot conditions have %d bytes, which exceeds the limit of %d bytes; shorten them, or request fewer snapshots at a time", len(list), maxBytes)
	}
	return s.Key.SealText(s.Connector, string(list))
}

// Open is the inverse of Seal. A table whose condition cannot be restored keeps a nonzero Condition,
// which makes its snapshot fail with [event.ErrConditionLost].
func (s *Sealer) Open(signals *event.Signals) *event.Signals {
	if !signals.HasSealedConditions() {
		return signals
	}
	var texts []string
	if list, err := s.Key.OpenText(s.Connector, signals.Conditions); err != nil || json.Unmarshal([]byte(list), &texts) != nil {
		texts = nil
	}
	next := mapConditions(signals, func(text string, number int) (string, int) {
		switch {
		case number == 0:
			return text, 0
		case number < 0 || number > len(texts):
			return "", lost
		}
		return texts[number-1], 0
	})
	next.Conditions = ""
	return next
}

// mapConditions returns a copy of s in which f has replaced each table's condition and its number.
func mapConditions(s *event.Signals, f func(text string, number int) (string, int)) *event.Signals {
	next := *s
	next.Tables, next.Blocking = slices.Clone(s.Tables), slices.Clone(s.Blocking)
	for i := range next.Tables {
		t := new(*next.Tables[i])
		t.Filter, t.Condition = f(t.Filter, t.Condition)
		next.Tables[i] = t
	}
	for i := range next.Blocking {
		b := new(*next.Blocking[i])
		b.Tables = slices.Clone(b.Tables)
		for j, t := range b.Tables {
			b.Tables[j].Select, b.Tables[j].Condition = f(t.Select, t.Condition)
		}
		next.Blocking[i] = b
	}
	return &next
}
