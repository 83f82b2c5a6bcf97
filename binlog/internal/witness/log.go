package witness

import (
	"fmt"
	"math/bits"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/position/errant"
)

// Fingerprint is the parsed form of event.Position.Fingerprint. As a string, it has a line for the
// binlog file, maybe one for errant transactions, and one for each witness, which may supersede earlier lines. If it is verified, the
// last line has "@" and the offset.
type Fingerprint struct {
	File   string
	Errant string // see errant.Line
	Txns   []Txn  // oldest first
	// Verified is set if the binlog that contains File is known to agree with Txns.
	Verified bool
	Offset   uint64 // the offset of the last of Txns in File; 0 if it is elsewhere or unknown
}

// Parse parses a fingerprint. It ignores lines of an unknown form.
func Parse(s string) (f Fingerprint) {
	var lines string
	f.File, lines, _ = strings.Cut(s, "\n")
	f.Errant = errant.Line(s)
	if offset, ok := strings.CutPrefix(lines[strings.LastIndexByte(lines, '\n')+1:], "@"); ok {
		var err error
		f.Offset, err = strconv.ParseUint(offset, 16, 64)
		f.Verified = err == nil
	}
	for line := range strings.SplitSeq(lines, "\n") {
		var t Txn
		if _, err := fmt.Sscanf(line, "%s %d %x %x %x", &t.GTID, &t.Kind, &t.Micros, &t.Seconds, &t.Checksum); err == nil {
			f.Txns = supersede(f.Txns, &t)
		}
	}
	return f
}

// supersede appends t to txns and removes the witnesses that it replaces. For each GTID source or
// domain, that leaves the last transaction that is not empty, and the last empty one after it.
func supersede(txns []Txn, t *Txn) []Txn {
	sequence := t.sequence()
	if n := len(txns); n > 0 && t.Kind != Empty && txns[n-1].Kind != Empty && txns[n-1].belongsTo(sequence) {
		txns[n-1] = *t // the usual case
		return txns
	}
	for i := len(txns) - 1; i >= 0; i-- { // an active source is near the end
		old := &txns[i]
		if !old.belongsTo(sequence) {
			continue
		}
		earliest := old.Kind != Empty
		if t.Kind != Empty || !earliest {
			txns = slices.Delete(txns, i, i+1)
		}
		if earliest {
			break
		}
	}
	return append(txns, *t)
}

// String returns the input of [Parse].
func (f Fingerprint) String() string {
	b := appendLines([]byte(f.File+f.Errant), f.Txns)
	if f.Verified {
		b = appendOffset(b, f.Offset)
	}
	return string(b)
}

func appendLines(b []byte, txns []Txn) []byte {
	for i := range txns {
		b = txns[i].appendLine(b)
	}
	return b
}

func (t *Txn) appendLine(b []byte) []byte {
	b = append(append(append(b, '\n'), t.GTID...), ' ', '0'+byte(t.Kind), ' ')
	b = append(appendHex(b, uint64(t.Micros)), ' ')
	b = append(appendHex(b, uint64(t.Seconds)), ' ')
	return appendHex(b, uint64(t.Checksum))
}

func appendOffset(b []byte, offset uint64) []byte {
	return appendHex(append(b, "\n@"...), offset)
}

// appendHex is a faster strconv.AppendUint for base 16.
func appendHex(b []byte, v uint64) []byte {
	for shift := (bits.Len64(v|1) - 1) &^ 3; shift >= 0; shift -= 4 {
		b = append(b, "0123456789abcdef"[v>>(shift&63)&15])
	}
	return b
}

// blockSize is the minimum size of the allocations that fingerprints share.
const blockSize = 8 << 10

// Log maintains the fingerprint of a stream. The zero Log does nothing until SetFile is called.
//
// Every commit needs a new string, and a stream may have seen many sources. Log therefore extends the
// previous string, and rewrites it only when a fifth of its witnesses are superseded.
type Log struct {
	// Errant classifies the open transaction. Commit adds its registry to the fingerprint.
	Errant errant.Classifier

	file, text string
	errant     string // the line of text that follows file
	txns       []Txn
	spare      int         // the number of lines that may still be appended to text
	resumed    Fingerprint // that of the start position, until the first commit

	open   Txn // GTID is "" outside a transaction
	offset uint64
	buffer []byte
	block  strings.Builder // ends with text, if spare is not 0
}

// Resume continues the witnesses of a fingerprint.
func (l *Log) Resume(fingerprint string) {
	l.resumed = Parse(fingerprint)
	l.txns, l.errant = l.resumed.Txns, l.resumed.Errant
}

// SetFile sets the first line at the start of a binlog file.
func (l *Log) SetFile(file string) {
	l.Discard() // a crash has truncated it
	f := Fingerprint{File: file, Errant: l.errant, Txns: l.txns, Verified: true}
	if fileOf(l.resumed.File) == fileOf(file) {
		f.Offset = l.resumed.Offset
	}
	l.file, l.text, l.spare = file, f.String(), 0
}

// SetErrant replaces the line for errant transactions.
func (l *Log) SetErrant(line string) {
	if line == l.errant {
		return
	}
	l.errant = line
	if l.text != "" {
		l.text, l.spare = errant.WithLine(l.text, line), 0
	}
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
func (l *Log) WithoutFile() string {
	if l.text == "" {
		return Fingerprint{Errant: l.errant, Txns: l.txns}.String()
	}
	return l.text[len(l.file):strings.LastIndexByte(l.text, '\n')]
}

// Begin opens a transaction whose first event is at an offset. gtid is "" if it is anonymous.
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
	if t := &l.open; (kind > t.Kind || t.Kind == Empty) && t.GTID != "" {
		t.SetEvent(kind, seconds, rows)
	}
}

// AddHidden notes that the open transaction may have had rows that the archive has dropped.
func (l *Log) AddHidden() {
	switch t := &l.open; {
	case t.IsComparable():
	case t.Micros != 0:
		t.Kind = Uncaptured
	default:
		l.Discard()
	}
}

// Discard forgets the open transaction.
func (l *Log) Discard() {
	l.open.GTID = ""
	l.Errant.Discard()
}

// Commit makes the open transaction, if any, a witness.
func (l *Log) Commit() {
	if registry := l.Errant.Registry(); registry != nil {
		l.SetErrant(registry.Line())
	}
	t := &l.open
	if t.GTID == "" {
		return
	}
	l.txns = supersede(l.txns, t)
	l.buffer = appendOffset(t.appendLine(l.buffer[:0]), l.offset)
	start := l.block.Len() - len(l.text)
	if l.spare > 0 && len(l.buffer) <= l.block.Cap()-l.block.Len() {
		l.spare--
	} else {
		if len(l.txns) > 1 {
			l.buffer = appendOffset(appendLines(l.buffer[:0], l.txns), l.offset)
		}
		if size := len(l.file) + len(l.errant) + len(l.buffer); size > l.block.Cap()-l.block.Len() {
			l.block.Reset()
			l.block.Grow(max(blockSize, 4*size))
		}
		start, l.spare = l.block.Len(), len(l.txns)/4
		l.block.WriteString(l.file)
		l.block.WriteString(l.errant)
	}
	l.block.Write(l.buffer)
	l.text, l.resumed.File, t.GTID = l.block.String()[start:], "", ""
}
