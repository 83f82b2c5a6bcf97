package cluster

import (
	"errors"

	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
	"cdcd/offsets"
)

// wireError is the JSON form of an error that is sent to another node.
type wireError struct {
	Code  string         `json:"code,omitempty"`
	Text  string         `json:"text"`
	Cause problem.Report `json:"cause,omitzero"`
	// Refused holds the per-connector errors of an offsets.PartialError.
	Refused map[string]wireError `json:"refused,omitempty"`
}

// errorCodes maps wire codes to the sentinel errors that callers test for. Nodes of different
// releases exchange the codes, so they must not change.
func errorCodes() map[string]error {
	return map[string]error{
		"stale session": offsets.ErrStaleSession, "stale generation": offsets.ErrStaleGeneration,
		"not placed": offsets.ErrNotPlaced, "placed before": offsets.ErrPlacedBefore,
		"unknown connector": offsets.ErrUnknownConnector, "no session": offsets.ErrNoSession,
		"stale offset": offsets.ErrStaleOffset, "table order": offsets.ErrTableOrder,
		"unknown definition": offsets.ErrUnknownDefinition,
		"invalid":            offsets.ErrInvalid, "corrupt": offsets.ErrCorrupt,
		"changed": offsets.ErrChanged, "level": offsets.ErrLevel, "unknown command": offsets.ErrUnknownCommand, "unknown version": offsets.ErrUnknownVersion,
		"not leader": ErrNotLeader, "outcome unknown": ErrOutcomeUnknown, "twin": ErrTwin,
		"quorum": ErrQuorum, "old release": ErrOldRelease, "unknown node": ErrUnknownNode,
		"not streaming": ErrNotStreaming, "busy": ErrBusy, "useless": ErrUseless,
	}
}

// encodeError converts err to its wire form. It returns nil if err is nil.
func encodeError(err error) *wireError {
	if err == nil {
		return nil
	}
	p := &wireError{Text: problem.Explain(err, problem.Placeholder).Error(), Cause: problem.ReportOf(err)}
	if partial, ok := errors.AsType[*offsets.PartialError](err); ok {
		p.Refused = map[string]wireError{}
		for name, err := range partial.Refused {
			p.Refused[name] = *encodeError(err)
		}
		return p
	}
	for code, known := range errorCodes() {
		if errors.Is(err, known) {
			p.Code = code
		}
	}
	return p
}

// decode reconstructs the error that was sent.
func (p *wireError) decode() error {
	if p == nil {
		return nil
	}
	if p.Refused != nil {
		partial := &offsets.PartialError{Refused: map[string]error{}}
		for name, one := range p.Refused {
			partial.Refused[name] = one.decode()
		}
		return partial
	}
	return &remoteError{text: p.Text, cause: frozen.Recognize(p.Cause, p.Text), sentinel: errorCodes()[p.Code]}
}

// remoteError is an error received from another node. It matches a sentinel error in errors.Is
// without adding that error's text to the message.
type remoteError struct {
	text     string
	cause    problem.Report
	sentinel error // the error that errors.Is matches; may be nil
}

func (e *remoteError) Error() string { return e.text }
func (e *remoteError) Unwrap() error { return e.sentinel }

func (e *remoteError) Problem() problem.Kind { return e.cause.Kind() }
