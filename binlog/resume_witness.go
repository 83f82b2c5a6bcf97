package binlog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/archive"
)

// A witness identifies the last transaction with rows that was read, by values that replication
// preserves. It reveals reused GTIDs in any server's binlog. It is the second line of a fingerprint.
//
// Transactions without rows are not used, because servers log them independently under one GTID:
// view changes, and the empty transactions that repair an errant GTID.
type witness struct {
	gtid string
	// time is MySQL's original_commit_timestamp, or the time of MariaDB's first rows event.
	time int64
	// checksum covers MariaDB's first rows event. With secure_timestamp=YES, a replica logs its own
	// time, so either value is accepted.
	checksum uint32
}

// witnessBlockSize is the size of the allocations that fingerprints share.
const witnessBlockSize = 8 << 10

// witnessLog maintains a reader's fingerprint.
type witnessLog struct {
	file    string  // the first line; "" when reading local files
	last    string  // the second line, with the newline before it
	joined  string  // file + last
	pending witness // the open transaction; gtid is "" until it has rows
	block   strings.Builder
}

// splitFingerprint returns the file's line, and the witness with the newline before it.
func splitFingerprint(s string) (file, last string) {
	if i := strings.IndexByte(s, '\n'); i >= 0 {
		return s[:i], s[i:]
	}
	return s, ""
}

func (l *witnessLog) setFile(file string) { l.file, l.joined = file, file+l.last }

// commit makes the pending transaction the witness.
func (l *witnessLog) commit() {
	w := &l.pending
	if w.gtid == "" || w.time == 0 || l.file == "" { // MySQL 5.7 logs no commit time
		return
	}
	var buffer [32]byte
	values := strconv.AppendInt(append(buffer[:0], ' '), w.time, 16)
	values = strconv.AppendUint(append(values, ' '), uint64(w.checksum), 16)
	if size := len(l.file) + 1 + len(w.gtid) + len(values); l.block.Cap()-l.block.Len() < size {
		l.block.Reset()
		l.block.Grow(witnessBlockSize)
	}
	start := l.block.Len()
	l.block.WriteString(l.file)
	l.block.WriteByte('\n')
	l.block.WriteString(w.gtid)
	l.block.Write(values)
	l.joined = l.block.String()[start:]
	l.last = l.joined[len(l.file):]
}

// noteRows makes the open transaction the pending witness at its first rows event.
func (r *reader) noteRows(h *header, body []byte) {
	w := &r.witness.pending
	if w.gtid != "" || r.txn == nil || r.action != actionYield {
		return
	}
	w.gtid, w.time = r.txn.GTID, r.txn.CommitMicros
	if r.cfg.flavor == event.MariaDB {
		w.time, w.checksum = int64(h.Timestamp), checksumRows(body)
	}
}

// checksumRows omits the table id and the flags of a rows event, which differ between servers.
func checksumRows(body []byte) uint32 { return crc32.ChecksumIEEE(body[min(8, len(body)):]) }

// KeepWitness returns a result of [Fingerprint] with the last transaction that p identifies, so
// that the next dump compares that transaction.
func KeepWitness(fingerprint string, p event.Position) string {
	_, last := splitFingerprint(p.Fingerprint)
	return fingerprint + last
}

// verifyWitness returns an [ErrPurged] if the server has another transaction under the GTID of
// the witness of p. It accepts a binlog without that GTID: the server then rejects the dump, unless
// its binlog begins right after the transaction, as that of a newly built replica may.
func verifyWitness(ctx context.Context, cfg Config, p event.Position) error {
	var w witness
	_, last := splitFingerprint(p.Fingerprint)
	if n, _ := fmt.Sscanf(strings.TrimSpace(last), "%s %x %x", &w.gtid, &w.time, &w.checksum); n != 3 || p.GTIDs == nil {
		return nil
	}
	target := event.Position{Flavor: cfg.Flavor, GTIDs: event.GTIDText(w.gtid)}
	if read, err := archive.Covers(event.Position{Flavor: cfg.Flavor, GTIDs: p.GTIDs}, target); err != nil || !read {
		return err
	}
	var file listedFile
	err := onNewConnection(ctx, cfg, func(q queryFunc) (err error) {
		file, err = findFileWith(ctx, q, target)
		return err
	})
	if err != nil {
		return classifyDumpError(err, resumePlan{})
	}
	if file.name == "" {
		return nil
	}
	switch differs, err := w.differsIn(ctx, cfg, file); {
	case errors.Is(err, ErrPurged): // the file was purged after the listing
		return nil
	case err != nil:
		return fmt.Errorf("find transaction %s in binlog file %s: %w", w.gtid, file.name, err)
	case differs:
		return fmt.Errorf("GTID %s now identifies another transaction: %w", w.gtid, binlogResetError(p))
	}
	return nil
}

// findFileWith returns the last binlog file that begins before the transaction of target, if any.
func findFileWith(ctx context.Context, query queryFunc, target event.Position) (listedFile, error) {
	files, err := listBinlogFiles(ctx, query)
	for _, f := range slices.Backward(files) {
		before, err := gtidsBefore(ctx, query, target.Flavor, f.name)
		if err != nil { // the file may have been purged after the listing
			return listedFile{}, fmt.Errorf("%w: %w", errConnectionLost, err)
		}
		if passed, err := archive.Covers(event.Position{Flavor: target.Flavor, GTIDs: before}, target); err != nil || !passed {
			return f, err
		}
	}
	return listedFile{}, err
}

// differsIn reports whether a binlog file has another transaction under the GTID of w.
func (w witness) differsIn(ctx context.Context, cfg Config, file listedFile) (bool, error) {
	if file.encrypted {
		file.size -= min(file.size, 512) // offsets omit MySQL's encryption header
	}
	cfg.ServerID = 0 // see readFileTimes
	s, err := openDump(ctx, cfg, resumePlan{request: event.Position{File: file.name}})
	if err != nil {
		return false, err
	}
	defer func() { _ = s.Close() }()
	scan := witnessScan{want: w}
	var events [][]byte
	for ; !scan.done && scan.reader.pos < file.size; events = events[1:] {
		if len(events) == 0 {
			if events, err = s.Next(ctx); len(events) == 0 {
				return false, cmp.Or(err, errConnectionLost)
			}
		}
		if err := scan.scanEvent(events[0]); err != nil {
			return false, err
		}
	}
	return scan.differs, nil
}

// witnessScan searches one binlog file for a witness.
type witnessScan struct {
	want   witness
	reader reader // tracks the format and the offset

	inside, differs, done bool
}

func (s *witnessScan) scanEvent(raw []byte) error {
	r := &s.reader
	h := &r.header
	if err := h.parse(raw); err != nil {
		return err
	}
	r.advancePosition(h)
	end, err := r.format.verifyChecksum(h, raw)
	if err != nil {
		return err
	}
	switch body := raw[headerSize:end]; h.Type { //nolint:exhaustive // no other type identifies a transaction
	case typeFormatDescription:
		s.done = r.format != nil // the next file
		r.format, err = parseFormat(retainBytes(body))
	case typeGTID, typeGTIDTagged, typeMariaGTID:
		g := &r.lastGTID
		if s.done = s.inside; s.done {
			return nil
		}
		if err := g.parse(h, body); err != nil || r.allocator.gtids.Text(g.gtid) != s.want.gtid {
			return err
		}
		s.inside, s.done = true, h.Type != typeMariaGTID
		s.differs = g.standalone || g.commitMicros != 0 && g.commitMicros != s.want.time
	case typeWriteRowsV1, typeUpdateRowsV1, typeDeleteRowsV1, typeMariaWriteRowsZ1, typeMariaUpdateRowsZ1, typeMariaDeleteRowsZ1:
		if s.inside { // any rows event may match, because a replication filter may have removed the first
			s.done = int64(h.Timestamp) == s.want.time || checksumRows(body) == s.want.checksum
			s.differs = !s.done
		}
	}
	return err
}
