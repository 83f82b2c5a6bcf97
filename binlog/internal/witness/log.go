package witness

import (
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// Fingerprint is the parsed form of event.Position.Fingerprint. As a string, it has a line for the
// binlog file and one for each witness. If it is verified, a last line has "@" and the offset.
type Fingerprint struct {
	File string
	Txns []Txn // oldest first
	// Verified is set if the binlog that contains File is known to agree with Txns.
	Verified bool
	Offset   uint64 // the offset of the last of Txns in File; 0 if it is elsewhere or unknown
}

// Parse parses a fingerprint. It ignores lines of an unknown form.
func Parse(s string) (f Fingerprint) {
	var lines, offset string
	f.File, lines, offset = split(s)
	if offset != "" {
		var err error
		f.Offset, err = strconv.ParseUint(offset[len(offsetPrefix):], 16, 64)
		f.Verified = err == nil
	}
	for line := range strings.SplitSeq(lines, "\n") {
		var t Txn
		if _, err := fmt.Sscanf(line, "%s %d %x %x %x", &t.GTID, &t.Kind, &t.Micros, &t.Seconds, &t.Checksum); err == nil {
			f.Txns = append(f.Txns, t)
		}
	}
	return f
}

// String returns the input of [Parse].
func (f Fingerprint) String() string {
	b := []byte(f.File)
	for i := range f.Txns {
		b = f.Txns[i].appendLine(b)
	}
	if f.Verified {
		b = appendOffset(b, f.Offset)
	}
	return string(b)
}

const offsetPrefix = "\n@"

// split returns the parts of a fingerprint. Each line but the first begins with its newline.
func split(s string) (file, lines, offset string) {
	if i := strings.LastIndex(s, offsetPrefix); i >= 0 {
		s, offset = s[:i], s[i:]
	}
	if i := strings.IndexByte(s, '\n'); i >= 0 {
		s, lines = s[:i], s[i:]
	}
	return s, lines, offset
}

func (t *Txn) appendLine(b []byte) []byte {
	b = append(append(append(b, '\n'), t.GTID...), ' ', '0'+byte(t.Kind), ' ')
	b = append(appendHex(b, uint64(t.Micros)), ' ')
	b = append(appendHex(b, uint64(t.Seconds)), ' ')
	return appendHex(b, uint64(t.Checksum))
}

func appendOffset(b []byte, offset uint64) []byte {
	return appendHex(append(b, offsetPrefix...), offset)
}

// appendHex is a faster strconv.AppendUint for base 16.
func appendHex(b []byte, v uint64) []byte {
	for shift := (bits.Len64(v|1) - 1) &^ 3; shift >= 0; shift -= 4 {
		b = append(b, "0123456789abcdef"[v>>(shift&63)&15])
	}
	return b
}

const (
	// Max limits the witnesses of a position.
	Max = 4
	// blockSize is the size of the allocations that fingerprints share.
	blockSize = 8 << 10
)

// Log maintains the fingerprint of a stream. For each GTID source or domain, it keeps the last
// transaction that is not empty, and the last empty one after it. The zero Log does nothing until
// SetFile is called.
type Log struct {
	file, lines, text string
	resumed           string // the fingerprint of the start position

	open   Txn // GTID is "" outside a transaction
	offset uint64
	buffer []byte
	block  strings.Builder
}

// Resume continues the witnesses of a fingerprint.
func (l *Log) Resume(fingerprint string) {
	_, l.lines, _ = split(fingerprint)
	l.resumed = fingerprint
}

// SetFile sets the first line at the start of a binlog file.
func (l *Log) SetFile(file string) {
	l.Discard() // a crash has truncated it
	var offset uint64
	if f := Parse(l.resumed); fileOf(f.File) == fileOf(file) {
		offset = f.Offset
	}
	l.file, l.text = file, string(appendOffset([]byte(file+l.lines), offset))
}

// fileOf removes the second field of a file's line, which is a minimum size.
func fileOf(line string) [2]string {
	created, rest, _ := strings.Cut(line, " ")
	_, rest, _ = strings.Cut(rest, " ")
	return [2]string{created, rest}
}

// String returns the fingerprint.
func (l *Log) String() string { return l.text }

// WithoutFile returns the fingerprint for a position that has no file.
func (l *Log) WithoutFile() string { return l.lines }

// Begin opens a transaction whose GTID event is at an offset. gtid is "" if it is anonymous.
func (l *Log) Begin(gtid string, micros int64, offset uint64) {
	if gtid == "" {
		gtid = Anonymous
	}
	if l.file != "" {
		l.open, l.offset = Txn{GTID: gtid, Micros: micros}, offset
	}
}

// AddEvent describes the open transaction by its first event of the highest kind; see [Txn.SetEvent].
func (l *Log) AddEvent(kind Kind, seconds uint32, rows []byte) {
	if t := &l.open; kind > t.Kind && t.GTID != "" {
		t.SetEvent(kind, seconds, rows)
	}
}

// AddHidden notes that the open transaction may have had rows that the archive has dropped.
func (l *Log) AddHidden() {
	switch t := &l.open; {
	case t.Kind != Empty:
	case t.Micros != 0:
		t.Kind = Uncaptured
	default:
		l.Discard()
	}
}

// Discard forgets the open transaction.
func (l *Log) Discard() { l.open.GTID = "" }

// Commit makes the open transaction, if any, a witness.
func (l *Log) Commit() {
	t := &l.open
	if t.GTID == "" {
		return
	}
	var kept [Max]string
	n, sequence := 0, t.sequence()
	for rest := l.lines; rest != ""; {
		line := rest
		if i := strings.IndexByte(rest[1:], '\n'); i >= 0 {
			line = rest[:i+1]
		}
		rest = rest[len(line):]
		if strings.HasPrefix(line[1:], sequence) && (t.Kind != Empty || isEmpty(line)) {
			continue
		}
		if kept[n], n = line, n+1; n == Max {
			n = copy(kept[:], kept[1:])
		}
	}
	l.buffer = append(l.buffer[:0], l.file...)
	for _, line := range kept[:n] {
		l.buffer = append(l.buffer, line...)
	}
	l.buffer = t.appendLine(l.buffer)
	end := len(l.buffer)
	l.buffer = appendOffset(l.buffer, l.offset)
	if l.block.Cap()-l.block.Len() < len(l.buffer) {
		l.block.Reset()
		l.block.Grow(blockSize)
	}
	start := l.block.Len()
	l.block.Write(l.buffer)
	l.text = l.block.String()[start:]
	l.lines, l.resumed, t.GTID = l.text[len(l.file):end], "", ""
}

func isEmpty(line string) bool {
	_, values, _ := strings.Cut(line, " ")
	return values != "" && values[0] == '0'+byte(Empty)
}
