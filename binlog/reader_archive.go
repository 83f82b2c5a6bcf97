package binlog

import (
	"context"
	"errors"
	"slices"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
)

// errLeaveChain ends the reading of a chain between transactions, so that the Tailer chooses its
// source again.
var errLeaveChain = errors.New("another source continues the binlog")

// chainReplay is the state of a reader of the archive. A chain begins before the start position, so the
// reader skips what a server would not have sent.
type chainReplay struct {
	stream *archiveStream
	// skipTo is the file and offset of the first event to handle. It is zero once that is reached,
	// and if transactions are skipped by GTID.
	skipTo   event.Position
	byOffset bool
	read     *gtid.MySQLSet // the transactions to skip on MySQL
	resumed  bool           // a transaction after the start position has begun

	// The Tailer sets the remaining fields.

	stored      event.Position     // see Tailer.lastOffsetOn
	foreign     string             // see event.Txn.Foreign
	stops       []ExecutedSet      // positions from which another source is preferred
	rereading   bool               // the chain is read only for prepared XA branches
	lacksTables bool               // the chain may omit the rows of some captured tables
	admit       func(gtid.ID) bool // reports whether a transaction may be emitted; may be nil
}

// newArchiveReader returns a reader of the transactions after start. The cursor must begin at or
// before the result of [neededFrom]. Closing the reader's stream closes the cursor.
func newArchiveReader(cfg readerConfig, cursor *archive.Cursor, start event.Position) (*reader, error) {
	p := &chainReplay{stream: newArchiveStream(cursor)}
	r, err := newReaderAt(cfg, p.stream, start)
	if err != nil {
		return nil, err
	}
	r.replay, r.guard, r.startGTIDs = p, nil, nil
	r.file, r.pos = "", 0 // the first rotate event must not appear to end the file of start
	from, err := neededFrom(start, r.xa)
	if err != nil {
		return nil, err
	}
	missing := r.xa.missingBranches(start.Prepared)
	if from.GTIDs == nil {
		p.skipTo, p.byOffset = from, true
		if len(missing) > 0 {
			r.catchUp = newCatchUp(start, missing)
		}
		return r, nil
	}
	r.catchUp = &catchUp{missing: missing, reached: true}
	switch read := r.gtids.(type) {
	case *gtid.MySQLSet:
		p.read = read
	case gtid.MariaDBSet:
		first, err := NewCover(cursor.Segment().Start)
		if err != nil {
			return nil, err
		}
		r.catchUp.behind = unreachedGTIDs(first.maria, read)
	}
	return r, nil
}

// neededFrom returns the position from which the binlog is needed to resume at start. It precedes
// the prepared XA branches that are not buffered.
func neededFrom(start event.Position, buffered *xaBuffer) (event.Position, error) {
	start.Prepared = buffered.missingBranches(start.Prepared)
	return position.Needed(start)
}

// stepArchived handles the event whose header stepEvent has parsed.
func (r *reader) stepArchived(ctx context.Context, body []byte) error {
	p, h := r.replay, &r.header
	e := &p.stream.batch[len(p.stream.batch)-len(r.events)-1]
	switch {
	case h.Type == typeRotate, h.Type == typeFormatDescription:
	case r.format == nil:
		return r.failAt(e.Start, errNoFormat)
	case p.skipTo.File != "" && !Reached(r.file, e.Start, p.skipTo):
		r.pos = e.End
		r.noteSkipped()
		return nil
	case r.txn == nil:
		p.skipTo.File = ""
		if r.finishedChain(e.Start) {
			return errLeaveChain
		}
		if h.Type == typeIncident && r.cfg.flavor == event.MariaDB {
			if !p.resumed && (r.catchingUp() || precedes(r.file, e.Start, p.stored)) {
				r.pos = e.End
				return nil
			}
			r.action = actionYield // it has no GTID, and is not part of the skipped transaction
		}
	}
	r.pos = e.End
	if r.cfg.cascades != nil && r.action == actionYield && !r.excludedSource {
		r.markCascade(r.cfg.cascades.Unarchived())
	}
	if err := r.handleEvent(h, e.Start, body); err != nil {
		return r.handleEventError(ctx, err, e.Start, body)
	}
	return nil
}

// precedes reports whether p has a file and offset, and the given ones are before them.
func precedes(file string, offset uint64, p event.Position) bool {
	return p.File != "" && ComparePlaces(file, offset, p.File, p.Offset) < 0
}

// noteSkipped records that a skipped event may have created a temporary table since the server's
// restart.
func (r *reader) noteSkipped() {
	if r.format.created != 0 {
		r.tempTables.complete = false
	}
}

// finishedChain reports whether the reader, which is between transactions, has reread all branches
// or has reached a stop by file and offset.
func (r *reader) finishedChain(offset uint64) bool {
	p := r.replay
	if p.rereading {
		return r.catchUp == nil || len(r.catchUp.missing) == 0
	}
	return p.byOffset && slices.ContainsFunc(p.stops, func(s ExecutedSet) bool {
		return s.file != "" && ComparePlaces(r.file, offset, s.file, s.offset) >= 0
	})
}

// checkArchivedGroup skips a transaction that the start position contains. It returns
// errLeaveChain if the transaction must not be read from this chain.
func (r *reader) checkArchivedGroup(id gtid.ID) error {
	p := r.replay
	if g, ok := id.(*gtid.MySQL); ok && r.action == actionYield && p.read != nil && p.read.Contains(g) {
		r.action = actionSkip
	}
	p.resumed = p.resumed || r.action == actionYield
	switch {
	case r.action != actionYield:
		r.noteSkipped()
		return nil
	case p.byOffset:
		return nil
	case id == nil:
		return problem.Kind{Code: "binlog.gtid-mode", Advice: resumeAtOffset("")}.Errorf("%w: a transaction has no GTID, because gtid_mode was changed", ErrArchive)
	case p.admit != nil && !p.admit(id):
		return errLeaveChain
	}
	for i := range p.stops {
		if stop := &p.stops[i]; !stop.containsGTID(id) {
			if passed, err := stop.PassedBy(event.Position{Flavor: r.cfg.flavor, GTIDs: r.gtids}); err != nil {
				return err
			} else if passed {
				return errLeaveChain
			}
		}
	}
	return nil
}

// isForeign reports whether the reader's files and offsets are invalid on the connected server.
func (r *reader) isForeign() bool { return r.replay != nil && r.replay.foreign != "" }
