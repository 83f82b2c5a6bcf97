package binlog

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/binlog/internal/fields"
	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
	"cdcd/internal/problem"
	"cdcd/schema"
)

// txnScanner identifies the transactions of a stream without interpreting them.
type txnScanner struct {
	capture func(schema.ID) bool // may be nil
	// visit is called after each event that changes txn or ended. It returns true to end the scan.
	visit func(s *txnScanner) bool

	txn    witness.Txn // the current transaction, described by its latest event
	offset uint64      // the offset of its first event
	ended  bool
	done   bool

	inTxn    bool
	reader   reader // tracks the format and the offset
	payloads payloadReader
}

// scanDump scans one binlog file from request, up to its listed size. It may return errEndOfBinlog.
func (s *txnScanner) scanDump(ctx context.Context, cfg Config, request event.Position, file listedFile) error {
	if file.encrypted {
		file.size -= min(file.size, 512) // offsets omit MySQL's encryption header
	}
	cfg.ServerID = 0 // see readFileTimes
	dump, err := openDump(ctx, cfg, resumePlan{request: request})
	if err != nil {
		return err
	}
	defer func() { _ = dump.Close() }()
	defer s.payloads.close()
	r := &s.reader
	for events := [][]byte(nil); !s.done && !Reached(r.file, r.pos, event.Position{File: file.name, Offset: file.size}); events = events[1:] {
		if len(events) == 0 {
			if events, err = dump.Next(ctx); len(events) == 0 {
				return cmp.Or(err, errConnectionLost)
			}
		}
		if err := r.header.parse(events[0]); err != nil {
			return err
		}
		start := r.advancePosition(&r.header)
		end, err := r.format.verifyChecksum(&r.header, events[0])
		if err != nil {
			return err
		}
		if r.header.Type == typeFormatDescription {
			r.format, err = parseFormat(retainBytes(events[0][headerSize:end]))
		}
		if err := cmp.Or(err, s.scanEvent(&r.header, start, events[0][headerSize:end])); err != nil {
			return err
		}
	}
	return nil
}

func (s *txnScanner) scanEvent(h *header, start uint64, body []byte) error {
	g := &s.reader.lastGTID
	switch h.Type { //nolint:exhaustive // scanGroupEvent handles the other types
	case typeRotate:
		return s.reader.onRotate(body)
	case typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID:
		if err := g.parse(h, body); err != nil {
			return err
		}
		s.txn = witness.Txn{GTID: witness.Anonymous, Micros: cmp.Or(g.commitMicros, g.anonymousMicros)}
		if g.gtid != nil {
			s.txn.GTID = s.reader.allocator.gtids.Text(g.gtid)
		}
		s.offset, s.ended, s.inTxn = start, false, g.beginsTxn(h.Type)
		s.done = s.visit(s)
		return nil
	}
	if s.ended || s.txn.GTID == "" {
		if h.Type != typeQuery || g.gtid != nil || !s.reader.format.omitsAnonymousGTIDs() {
			return nil
		}
		s.txn, s.offset, s.ended, s.inTxn = witness.Txn{GTID: witness.Anonymous}, start, false, false
	}
	return s.scanGroupEvent(h, body)
}

func (s *txnScanner) scanGroupEvent(h *header, body []byte) error {
	const fragmentHeader, postHeader = 17, 8 // see reader.onFragment and tableNumber
	switch role := eventRole(h.Type, body); {
	case h.Type == typeTransactionPayload:
		return s.scanPayload(body)
	case h.Type == typeTableMap:
		if s.capture == nil {
			return nil
		}
		_, id, err := tableMapID(body, postHeader)
		if err == nil && s.capture(id) {
			s.txn.Kind = witness.Captured
		}
		return err
	case h.Type == typeMariaPartialRows && len(body) > fragmentHeader+headerSize:
		s.txn.SetEvent(witness.Uncaptured, binary.LittleEndian.Uint32(body[fragmentHeader:]), body[fragmentHeader+headerSize:])
	case rowsEvents[h.Type].op != 0 && tableNumber(&fields.Reader{Data: body}, postHeader) != noTable:
		s.txn.SetEvent(witness.Uncaptured, h.Timestamp, body)
	case role == roleStatement:
		s.txn.SetEvent(witness.Uncaptured, h.Timestamp, nil)
		s.ended = !s.inTxn
	case role.resolvesXA(s.inTxn):
		s.txn.SetEvent(witness.Empty, h.Timestamp, nil)
		s.ended = true
	case role == roleEnd:
		s.ended = true
		if h.Type == typeXID && s.txn.Micros != 0 { // the archive may have dropped its rows
			s.txn.Kind = max(s.txn.Kind, witness.Uncaptured)
		}
	default:
		s.inTxn = s.inTxn || role == roleBegin
		return nil
	}
	s.done = s.visit(s)
	return nil
}

func (s *txnScanner) scanPayload(body []byte) error {
	if err := s.payloads.open(body); err != nil {
		return err
	}
	for !s.done && !s.ended {
		raw, err := s.payloads.next()
		if raw == nil {
			return err
		}
		var h header
		if err := h.parse(raw); err != nil {
			return err
		}
		if !h.Type.insidePayload() {
			return errDamagedPayload
		}
		if err := s.scanGroupEvent(&h, raw[headerSize:]); err != nil {
			return err
		}
	}
	return nil
}

// skip ignores the remaining events of the current transaction.
func (s *txnScanner) skip() { s.ended = true }

// witnessSearch compares a witness with the transaction that has its GTID.
type witnessSearch struct {
	want      witness.Txn
	tolerance witness.Tolerance

	file   listedFile  // the server's file that was searched; it has no name if there is none
	logged witness.Txn // want as this binlog has it
	offset uint64      // the transaction's offset; 0 if it was not found
	// A transaction neither matches nor differs if one copy has nothing to compare.
	matches, differs bool
	sameFilter       bool // it was found in the archive, under the filter of the open chain
}

func isFound(w witnessSearch) bool { return w.offset != 0 }

func (w *witnessSearch) visit(s *txnScanner) (done bool) {
	switch {
	case s.txn.GTID != w.want.GTID:
		s.skip()
		return w.tolerance == witness.Exact // only the first transaction is compared
	case w.want.MatchesEvent(&s.txn, w.tolerance):
		w.matches = w.want.SharesEvidence(&s.txn)
		s.txn.Kind, s.txn.Seconds = w.want.Kind, cmp.Or(s.txn.Seconds, w.want.Seconds) // the match may precede the rows
	case s.ended:
		w.differs = w.want.Conflicts(&s.txn)
	default:
		return false
	}
	w.logged, w.offset = s.txn, s.offset
	return true
}

// compareAt looks for the witness at an offset of the file from which it was read.
func (w *witnessSearch) compareAt(ctx context.Context, cfg Config, file string, offset uint64) error {
	s := txnScanner{capture: cfg.Capture, visit: w.visit}
	err := s.scanDump(ctx, cfg, event.Position{File: file, Offset: offset}, listedFile{name: file, size: 1 << 62})
	_, purged := errors.AsType[*missingFileError](err)
	switch {
	case purged:
		return concurrentPurgeError(file)
	case errors.Is(err, ErrLogin), errors.Is(err, ErrRefused), errors.Is(err, ErrMoved), errors.Is(err, errGTIDMode), ctx.Err() != nil:
		return cmp.Or(ctx.Err(), err)
	case Retryable(err) && !errors.Is(err, errEndOfBinlog):
		return err
	}
	return nil // any other error means that no transaction begins at the offset
}

// serverHistory finds transactions in a server's binlog.
type serverHistory struct {
	position.Facts

	cfg       Config
	files     []listedFile // without the deleted ones
	deleted   string       // the first listed file that was deleted, if any
	tolerance witness.Tolerance
}

func inspectHistory(ctx context.Context, cfg Config) (_ *serverHistory, err error) {
	h := &serverHistory{cfg: cfg, tolerance: witness.Replicated}
	if h.Facts, err = inspectServer(ctx, cfg); err != nil {
		return nil, err
	}
	return h, queryServer(ctx, h.cfg, func(q queryFunc) (err error) {
		if h.files, err = listBinlogFiles(ctx, q); err != nil {
			return err
		}
		if i := slices.IndexFunc(h.files, listedFile.isDeleted); i >= 0 {
			h.deleted = h.files[i].name
			h.files = slices.DeleteFunc(h.files, listedFile.isDeleted)
		}
		rows, err := q(ctx, "SHOW GLOBAL VARIABLES WHERE variable_name IN ('secure_timestamp', 'wsrep_on')")
		for _, cell := range slices.Concat(rows...) {
			// Galera nodes may log another time than the origin did (MDEV-35157).
			if h.Galera = h.Galera || cell.String == "ON"; h.Galera || cell.String == "YES" {
				h.tolerance = witness.Retimed
			}
		}
		return err
	})
}

// findFile returns the last binlog file that begins before a transaction. The file has no name if
// the transaction was purged.
func (h *serverHistory) findFile(ctx context.Context, id string) (file listedFile, err error) {
	target := event.Position{Flavor: h.cfg.Flavor, GTIDs: event.GTIDText(id)}
	if purged, err := position.Covers(h.Oldest.Position, target); err != nil || purged {
		return file, err
	}
	err = queryServer(ctx, h.cfg, func(q queryFunc) error {
		n, err := countFiles(ctx, q, h.cfg.Flavor, h.files, func(start event.Position) (bool, error) {
			passed, err := position.Covers(start, target)
			return !passed, err
		})
		if err != nil { // a file may have been purged after the listing
			return fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err))
		}
		if n > 0 {
			file = h.files[n-1]
		}
		return nil
	})
	return file, err
}

// compare searches the binlog for witnesses, and returns a result for each. It reads no file twice.
func (h *serverHistory) compare(ctx context.Context, txns ...witness.Txn) (_ []witnessSearch, err error) {
	all := make([]witnessSearch, len(txns))
	byFile := map[listedFile]map[string]*witnessSearch{}
	for i, want := range txns {
		w := &all[i]
		w.want, w.tolerance = want, h.tolerance
		if !h.cfg.isCompared(&want) {
			continue
		}
		if w.file, err = h.findFile(ctx, want.GTID); err != nil {
			return nil, err
		}
		if byFile[w.file] == nil {
			byFile[w.file] = map[string]*witnessSearch{}
		}
		byFile[w.file][want.GTID] = w
	}
	delete(byFile, listedFile{})
	for file, pending := range byFile {
		h.cfg.Logger.Info("searching the binlog for the last transactions, to detect a restored server", zap.String("file", file.name))
		s := txnScanner{capture: h.cfg.Capture, visit: func(s *txnScanner) bool {
			if w := pending[s.txn.GTID]; w == nil {
				s.skip()
			} else if w.visit(s) {
				delete(pending, s.txn.GTID)
			}
			return len(pending) == 0
		}}
		// The file may have been purged after the listing.
		if err := s.scanDump(ctx, h.cfg, event.Position{File: file.name}, file); err != nil && !errors.Is(err, ErrPurged) {
			return nil, fmt.Errorf("find the last transactions in binlog file %s: %w", file.name, err)
		}
	}
	if h.mayHide(all) {
		h.cfg.Logger.Warn("the server lists a binlog file that it cannot open, so a restored primary may go undetected", zap.String("file", h.deleted))
	}
	return all, nil
}

// mayHide reports whether a deleted file may contain a witness that was not found.
func (h *serverHistory) mayHide(results []witnessSearch) bool {
	return h.deleted != "" && slices.ContainsFunc(results, func(w witnessSearch) bool { return !isFound(w) && h.cfg.isCompared(&w.want) })
}

// isCompared reports whether a witness has a GTID that gtid.source.* does not exclude.
func (c Config) isCompared(w *witness.Txn) bool {
	return w.GTID != witness.Anonymous && (c.Sources == nil || c.Sources(w.Source())) && c.requires(w.Source())
}

// errWitnessPending accompanies a usable fingerprint if the server may still log the GTID of a witness.
var errWitnessPending = errors.New("the server has not logged the last transaction that the connector read")

// errUncompared accompanies a usable fingerprint if the server has neither the position's file nor a witness.
var errUncompared = errors.New("the server's binlog has nothing to compare with the position")

// searchWitnesses returns an [ErrPurged] if the server has another transaction under the GTID of a
// witness of p. Otherwise it returns a fingerprint for p that needs no further search, if it can.
//
// It accepts a binlog that begins after such a GTID, as that of a newly built replica may, but returns
// errUncompared if that applies to all, or if a deleted file may have one. If the binlog has not reached one,
// the error is errWitnessPending.
func searchWitnesses(ctx context.Context, cfg Config, p event.Position) (string, error) {
	f := witness.Parse(p.Fingerprint)
	if p.GTIDs != nil && p.GTIDs.String() == "" { // nothing can have been undone
		return p.Fingerprint, nil
	}
	if len(f.Txns) == 0 || p.GTIDs == nil {
		return p.Fingerprint, errUncompared
	}
	h, err := inspectHistory(ctx, cfg)
	if err != nil {
		return "", err
	}
	results, err := h.compare(ctx, f.Txns...)
	if err != nil {
		return "", err
	}
	f.Verified, f.Offset = true, 0
	for i, found := range results {
		switch want, file := found.want, found.file.name; {
		case found.differs:
			return "", reusedGTIDError(want, p)
		case (file != "" || h.deleted != "") && found.offset == 0: // a lagging server may log it later, or the file may return
			f.Verified = false
			if file != "" {
				err = errWitnessPending
			}
		case file == h.End.File && i == len(f.Txns)-1 && (found.logged.IsComparable() || !want.IsComparable()):
			f.Txns[i], f.Offset = found.logged, found.offset
		}
	}
	if err == nil && (!slices.ContainsFunc(results, isFound) || h.mayHide(results)) {
		err = errUncompared
	}
	if !f.Verified {
		return p.Fingerprint, err
	}
	var fileErr error
	if f.File, fileErr = describeFile(ctx, cfg, h.End.Position); errors.Is(fileErr, ErrPurged) {
		return p.Fingerprint, err
	}
	return f.String(), cmp.Or(fileErr, err)
}

func reusedGTIDError(w witness.Txn, p event.Position) error {
	advice := problem.Advise("If nothing was restored and a replica only filtered or skipped it, resume with %s", problem.ResetToPosition(fmt.Sprint(p.GTIDs)))
	return problem.Kind{Advice: advice}.Errorf("GTID %s %w: %w", w.GTID, position.ErrReassigned, binlogResetError(p))
}

// readLastWitnesses identifies the last transaction of each source before end. After an error, it
// returns those that it has found.
func readLastWitnesses(ctx context.Context, cfg Config, end event.Position) (f witness.Fingerprint, _ error) {
	if end.GTIDs == nil {
		return readLastOfFile(ctx, cfg, end)
	}
	last, _, err := omitLast(cfg.Flavor, end.GTIDs.String(), end.GTIDs.String())
	if err != nil {
		return f, err
	}
	h, err := inspectHistory(ctx, cfg)
	if err != nil {
		return f, err
	}
	last = slices.DeleteFunc(last, func(id string) bool { return !cfg.isCompared(&witness.Txn{GTID: id}) })
	byFile := map[listedFile][]string{}
	for _, id := range last {
		file, err := h.findFile(ctx, id)
		if err != nil {
			return f, err
		}
		byFile[file] = append(byFile[file], id)
	}
	for _, file := range slices.Backward(h.files) {
		if len(byFile[file]) == 0 {
			continue
		}
		found, err := readWitnesses(ctx, cfg, end.GTIDs, byFile[file], file)
		f.Txns = append(found.Txns, f.Txns...)
		if file.name == end.File {
			f.Offset = found.Offset
		}
		if err != nil && !errors.Is(err, ErrPurged) { // the file may have been purged after the listing
			return f, err
		}
	}
	if h.deleted != "" && len(f.Txns) < len(last) {
		return f, fmt.Errorf("the server cannot open binlog file %s, although it lists the file; it may have been deleted without PURGE BINARY LOGS", h.deleted)
	}
	return f, nil
}

// readWitnesses identifies transactions of one file, each of which is the last of its source in executed.
func readWitnesses(ctx context.Context, cfg Config, executed event.GTIDSet, ids []string, file listedFile) (f witness.Fingerprint, _ error) {
	_, request, err := omitLast(cfg.Flavor, executed.String(), strings.Join(ids, ","))
	if err != nil {
		return f, err
	}
	visit := func(s *txnScanner) bool {
		if !slices.Contains(ids, s.txn.GTID) {
			s.skip()
		} else if s.txn.Kind != witness.Empty || s.ended {
			s.skip()
			f.Txns, f.Offset = append(f.Txns, s.txn), s.offset
		}
		return len(f.Txns) == len(ids)
	}
	// A dump by GTIDs does not send the rest of the file. The server rejects it in rare cases, such
	// as a gap in MariaDB's sequence numbers.
	err = (&txnScanner{visit: visit}).scanDump(ctx, cfg, event.Position{GTIDs: request}, file)
	if err != nil && ctx.Err() == nil {
		f = witness.Fingerprint{}
		err = (&txnScanner{visit: visit}).scanDump(ctx, cfg, event.Position{File: file.name}, file)
	}
	return f, err
}

// readLastOfFile identifies the last transaction before end in its file. It reads the file from the
// start, because only GTIDs let the server skip to a transaction.
func readLastOfFile(ctx context.Context, cfg Config, end event.Position) (f witness.Fingerprint, _ error) {
	s := txnScanner{visit: func(s *txnScanner) bool {
		if s.ended {
			f.Txns, f.Offset = append(f.Txns[:0], s.txn), s.offset
		}
		return false
	}}
	err := s.scanDump(ctx, cfg, event.Position{File: end.File}, listedFile{name: end.File, size: end.Offset})
	return f, err
}

// omitLast returns the last GTID of each source or domain in added, and set without those.
func omitLast(flavor event.Flavor, set, added string) (last []string, rest event.GTIDSet, _ error) {
	if flavor == event.MariaDB {
		all, err1 := gtid.ParseMariaDBSet(set)
		recent, err2 := gtid.ParseMariaDBSet(added)
		for i, g := range all {
			if slices.ContainsFunc(recent, func(r gtid.MariaDB) bool { return r.Domain == g.Domain }) {
				last = append(last, g.String())
				all[i].Seq--
			}
		}
		return last, slices.DeleteFunc(all, func(g gtid.MariaDB) bool { return g.Seq == 0 }), errors.Join(err1, err2)
	}
	for source := range strings.SplitSeq(added, ",") {
		fields := strings.Split(strings.TrimSpace(source), ":")
		isInterval := func(i int) bool { return i < len(fields) && fields[i] != "" && fields[i][0] <= '9' }
		for i, prefix := 1, fields[0]; i < len(fields); i++ {
			if !isInterval(i) {
				prefix = fields[0] + ":" + fields[i] // a tag
			} else if !isInterval(i + 1) {
				last = append(last, prefix+":"+fields[i][strings.IndexByte(fields[i], '-')+1:])
			}
		}
	}
	text, err := Subtract(flavor, set, strings.Join(last, ","), nil)
	return last, event.GTIDText(text), err
}
