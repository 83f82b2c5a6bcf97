package incremental

import (
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
)

// dropHandledSignals discards the signals of the transaction that has just committed, if the
// connector read that transaction before an offset reset.
func (e *Stream) dropHandledSignals() error {
	if len(e.signalRows) == 0 {
		return nil
	}
	for _, p := range e.signals.Handled {
		handled, err := e.committedBefore(p)
		if err != nil {
			return err
		}
		if handled {
			e.log.Info("skipping signals that precede the offset reset", zap.String("transaction", e.txnBegin.Group()))
			e.signalRows = nil
			return nil
		}
	}
	e.forgetPassedPositions()
	return nil
}

// committedBefore reports whether the last transaction precedes p.
func (e *Stream) committedBefore(p event.Position) (bool, error) {
	at := e.cursor.lastCommit.Position
	if p.GTIDs == nil || e.txnBegin.Txn.GTID == "" {
		return at.Server == p.Server && binlog.Reached(p.File, p.Offset, at), nil
	}
	read, err := binlog.NewCover(p)
	if err != nil {
		return false, err
	}
	return read.Has(e.txnBegin.Group())
}

// forgetPassedPositions clears Signals.Handled once the replay is complete.
func (e *Stream) forgetPassedPositions() {
	isAhead := func(p event.Position) bool {
		read, err := binlog.NewCover(p)
		if err != nil {
			return true
		}
		passed, err := read.PassedBy(e.cursor.lastCommit.Position)
		return err != nil || !passed
	}
	if len(e.signals.Handled) > 0 && !slices.ContainsFunc(e.signals.Handled, isAhead) {
		e.updateSignals(func(s *event.Signals) { s.Handled = nil })
	}
}
