package binlog

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"cdcd/binlog/internal/fields"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/gtid"
)

var (
	errExportDone    = errors.New("reached the end of the exported range")
	errReversedRange = errors.New("the end of the range is before its start; swap the two limits")
)

// ExportArchive writes each archived transaction between two limits once, as one binlog file with
// checksums. It returns an error at a gap, after it has written the transactions before it.
func ExportArchive(ctx context.Context, a *archive.Archive, w io.Writer, from, to archive.Limit) error {
	c, err := a.List(ctx)
	if err != nil {
		return err
	}
	x := &exporter{out: binlogWriter{w: bufio.NewWriterSize(w, 64<<10)}, from: exportLimit{Limit: from}, to: exportLimit{Limit: to}}
	x.started = from.Time.IsZero() && from.Position.File == ""
	if x.at, x.from.timeline, err = c.Locate(ctx, from); err == nil && to.Position.File != "" {
		_, x.to.timeline, err = c.Locate(ctx, to)
	}
	if err == nil && x.isReversed() {
		return errReversedRange
	}
	for err == nil {
		err = x.copyChain(ctx, a)
	}
	head, _ := c.Head()
	atHead, _ := position.Covers(x.at, head.End) // Read has parsed both
	if errors.Is(err, errExportDone) || (errors.Is(err, archive.ErrNotArchived) && atHead && x.chains > 0 && to.Position.IsZero()) {
		switch {
		case !x.started && from.Time.IsZero():
			err = fmt.Errorf("the exported range does not contain %s; use a time or a GTID set", from.Position)
		case x.out.size == 0 && (!from.Time.IsZero() || !to.Time.IsZero()):
			err = errors.New("no archived transaction committed in that time range; see cdcd archive ls")
		default:
			err = x.out.writeFormat()
		}
	}
	return cmp.Or(err, x.out.w.Flush())
}

// exportLimit is a limit with the timeline of its file and offset.
type exportLimit struct {
	archive.Limit
	timeline string
}

// exporter selects the groups of an export.
type exporter struct {
	out      binlogWriter
	from, to exportLimit
	started  bool // from was reached
	chains   int

	// The groups before the position at which the current chain was opened are repeats.
	repeats ExecutedSet
	catchUp catchUp // replaces repeats if MariaDB's GTIDs are known

	timeline string
	at       event.Position // before the current group
	group    gtidEvent
	inGroup  bool
	inTxn    bool // the group does not end with its first statement
	selected bool
}

// isReversed compares limits of the same kind.
func (x *exporter) isReversed() bool {
	from, to := x.from.Position, x.to.Position
	after, _ := position.Covers(from, to) // Read reports a malformed set
	before, _ := position.Covers(to, from)
	return (after && !before && x.from.timeline == x.to.timeline) || (!x.to.Time.IsZero() && x.to.Time.Before(x.from.Time))
}

// reached reports whether l is at or before x.at. micros is the next group's commit time, or 0.
func (x *exporter) reached(l exportLimit, micros int64) bool {
	switch {
	case l.Position.GTIDs != nil:
		covered, _ := position.Covers(x.at, l.Position) // a malformed limit is never reached
		return covered
	case l.Position.File != "":
		return x.timeline == l.timeline && Reached(x.at.File, x.at.Offset, l.Position)
	}
	return !l.Time.IsZero() && micros >= l.Time.UnixMicro()
}

// copyChain exports from x.at to the end of a chain.
func (x *exporter) copyChain(ctx context.Context, a *archive.Archive) error {
	cursor, err := a.Read(ctx, x.at)
	if err != nil {
		return err
	}
	s := newArchiveStream(cursor)
	defer s.Close()
	if err := x.beginChain(cursor.Segment()); err != nil {
		return err
	}
	for {
		events, err := s.Next(ctx)
		if errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			return err
		}
		for i, raw := range events {
			if err := x.copyEvent(raw, s.batch[i].Start); err != nil {
				return fmt.Errorf("export %s:%d: %w", x.at.File, s.batch[i].Start, err)
			}
		}
	}
	x.at = cursor.End()
	x.started = x.started || x.reached(x.from, 0)
	if x.reached(x.to, 0) {
		return errExportDone
	}
	return nil
}

func (x *exporter) beginChain(h archive.Header) (err error) {
	if h.Start.GTIDs == nil {
		x.at.GTIDs = nil
	}
	if x.repeats, err = NewCover(x.at); err != nil {
		return err
	}
	x.chains++
	x.at, x.timeline, x.inGroup = h.Start, h.Timeline, false
	if h.Start.GTIDs != nil {
		x.at.GTIDs, err = gtid.ParseSet(h.Start.Flavor, h.Start.GTIDs.String())
	}
	before, _ := x.at.GTIDs.(gtid.MariaDBSet)
	x.catchUp.behind = unreachedGTIDs(before, x.repeats.maria)
	return err
}

func (x *exporter) copyEvent(raw []byte, offset uint64) (err error) {
	var h header
	if err := h.parse(raw); err != nil {
		return err
	}
	body, role := raw[headerSize:], eventRole(h.Type, raw[headerSize:])
	switch h.Type { //nolint:exhaustive // every other type is a part of a group
	case typeRotate:
		f := fields.Reader{Data: body}
		x.at.Offset, x.at.File = f.U64(), parseCString(f.Rest())
		return f.Err
	case typeFormatDescription:
		x.inGroup = false // a crash truncated an open group, and the tools print ROLLBACK here
		return x.out.setFormat(raw)
	case typePreviousGTIDs, typeStop, typeMariaGTIDList, typeMariaCheckpoint, typeMariaStartEncryption:
		return nil // these describe the server's files
	case typeGTID, typeAnonymousGTID, typeGTIDTagged, typeMariaGTID:
		x.endGroup()
		if err = x.group.parse(&h, body); err == nil {
			err = x.beginGroup(&h, offset)
		}
	}
	if err == nil && !x.inGroup { // MySQL 5.6 logs no anonymous GTID events
		x.group = gtidEvent{}
		err = x.beginGroup(&h, offset)
	}
	if x.inTxn = x.inTxn || role == roleBegin; role == roleEnd || (role == roleStatement && !x.inTxn) {
		x.endGroup()
	}
	if err != nil || !x.selected {
		return err
	}
	return x.out.addEvent(raw)
}

func (x *exporter) beginGroup(h *header, offset uint64) error {
	g := &x.group
	x.at.Offset, x.inGroup = offset, true
	x.inTxn = g.beginsTxn(h.Type)
	repeated, err := x.isRepeated()
	if err != nil {
		return err
	}
	micros := cmp.Or(g.commitMicros, g.anonymousMicros, int64(h.Timestamp)*1e6)
	x.started = x.started || x.reached(x.from, micros)
	x.selected = x.started && !repeated
	switch {
	case !x.reached(x.to, micros):
		return nil
	case !x.selected && x.out.size == 0:
		return errReversedRange
	}
	return errExportDone
}

func (x *exporter) endGroup() {
	if set, ok := x.at.GTIDs.(gtid.Set); ok && x.inGroup && x.group.gtid != nil {
		x.at.GTIDs = set.Add(x.group.gtid)
	}
	x.inGroup = false
}

func (x *exporter) isRepeated() (bool, error) {
	if g, ok := x.group.gtid.(*gtid.MySQL); ok && x.repeats.mysql != nil {
		return x.repeats.mysql.Contains(g), nil
	}
	if g, ok := x.group.gtid.(gtid.MariaDB); ok && x.repeats.maria != nil {
		if last, behind := x.catchUp.behind[g.Domain]; behind && g != last && g.Seq >= last.Seq {
			return false, fmt.Errorf("the archive continues with GTID %s from a server that lacks %s; export the two servers' ranges separately", g, last)
		}
		return x.catchUp.wasRead(g)
	}
	return ComparePlaces(x.at.File, x.at.Offset, x.repeats.file, x.repeats.offset) < 0, nil
}

// binlogWriter writes events without checksums as a binlog file with checksums.
type binlogWriter struct {
	w       *bufio.Writer
	size    uint64
	format  []byte // the format description that must precede the next event, or nil
	rows    []byte // the last rows event, if it does not end its statement
	scratch [headerSize]byte
}

func (b *binlogWriter) setFormat(raw []byte) error {
	if _, err := parseFormat(raw[headerSize:]); err != nil {
		return err
	}
	if err := b.writeRows(); err != nil {
		return err
	}
	const algorithmCRC32 = 1
	b.format = slices.Clone(raw[:len(raw)-checksumSize])
	b.format[len(b.format)-1] = algorithmCRC32
	clear(b.format[17:headerSize]) // the flag of an unclosed file causes a warning
	return nil
}

func (b *binlogWriter) writeFormat() error {
	if b.format == nil {
		return nil
	}
	if b.size == 0 {
		_, _ = b.w.Write(magic) // the next write repeats an error
		b.size = uint64(len(magic))
	}
	format := b.format
	b.format = nil
	return b.writeEvent(format)
}

// addEvent writes an event of a group. It merges the result of [rowsFilter.statementEnd] into a
// preceding rows event, because mysqlbinlog reports it as a row of an unknown table.
func (b *binlogWriter) addEvent(raw []byte) error {
	const flags = headerSize + 6 // after the table id
	isRows := rowsEvents[raw[4]].op != 0 && len(raw) >= flags+2
	if isRows && len(b.rows) > 0 && binary.LittleEndian.Uint64(raw[headerSize:]) == noTable|endsStatement<<48 {
		b.rows[flags] |= endsStatement
		return b.writeRows()
	}
	if err := b.writeRows(); err != nil {
		return err
	}
	if isRows && raw[flags]&endsStatement == 0 {
		b.rows = append(b.rows, raw...)
		return nil
	}
	return b.writeEvent(raw)
}

func (b *binlogWriter) writeRows() error {
	rows := b.rows
	b.rows = rows[:0]
	if len(rows) == 0 {
		return nil
	}
	return b.writeEvent(rows)
}

func (b *binlogWriter) writeEvent(raw []byte) error {
	if err := b.writeFormat(); err != nil {
		return err
	}
	le, head, body := binary.LittleEndian, b.scratch[:], raw[headerSize:]
	b.size += uint64(len(raw) + checksumSize)
	copy(head, raw)
	le.PutUint32(head[9:], uint32(len(raw)+checksumSize))
	le.PutUint32(head[13:], uint32(b.size))
	sum := crc32.Update(crc32.ChecksumIEEE(head), crc32.IEEETable, body)
	_, _ = b.w.Write(head) // the last write repeats an error
	_, _ = b.w.Write(body)
	_, err := b.w.Write(le.AppendUint32(head[:0], sum))
	return err
}
