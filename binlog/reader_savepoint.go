package binlog

import (
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"cdcd/event"
	"cdcd/internal/problem"
)

// ErrSavepoint means that ROLLBACK TO SAVEPOINT undid rows that were already returned to the
// caller.
var ErrSavepoint = problem.New("binlog.partial-rollback", "a large transaction was rolled back to a savepoint, and the binlog contains the rolled-back rows")

// savepoints buffers the items that follow a transaction's first savepoint, so that ROLLBACK TO
// can discard them. XA branches do not use this buffer, because all their rows are buffered
// anyway.
//
// The server usually omits rolled-back rows from the binlog. The exception, observed on
// MariaDB, is a transaction that also changed a non-transactional or temporary table. The
// server then logs the rows, followed by ROLLBACK TO. In row format, those rows all belong to
// transactional tables, so discarding them is safe.
type savepoints struct {
	marks savepointList // the number of buffered items at each savepoint
	held  []event.Item
	bytes int // total size of the buffered rows
}

// savepointList records how much row data was buffered at each savepoint of a transaction. It
// is a linked list with an index by name. This avoids scans, which would be slow in a
// transaction that sets a savepoint for every row.
type savepointList struct {
	byName map[string]*savepoint
	last   *savepoint // nil if the list is empty
	// epoch counts the overflows of the row buffer. A savepoint from an earlier epoch cannot be
	// rolled back to, because its rows were already emitted.
	epoch int
}

// savepoint is an element of a savepointList, which is in statement order.
type savepoint struct {
	key string // key in savepointList.byName
	// name is the savepoint's case-folded name, or "" if the name is ambiguous. Names are
	// ambiguous if they differ only in accents, such as "e" and "é". A rollback to either then
	// fails.
	name       string
	at         int64
	epoch      int
	prev, next *savepoint
}

// maxHeld limits the bytes of rows buffered after a savepoint. If it is exceeded, the rows are
// emitted, and a later rollback to that savepoint fails with ErrSavepoint.
const maxHeld = 16 << 20

// set adds a savepoint, replacing any with the same name.
func (m *savepointList) set(name string, at int64) {
	key, name := foldAccents(name), foldName(name)
	if m.byName == nil {
		m.byName = map[string]*savepoint{}
	}
	if old := m.byName[key]; old != nil {
		m.remove(old)
		if old.name != name {
			name = ""
		}
	}
	k := &savepoint{key: key, name: name, at: at, epoch: m.epoch, prev: m.last}
	if m.last != nil {
		m.last.next = k
	}
	m.last, m.byName[key] = k, k
}

func (m *savepointList) remove(k *savepoint) {
	delete(m.byName, k.key)
	if k.prev != nil {
		k.prev.next = k.next
	}
	if k.next != nil {
		k.next.prev = k.prev
	} else {
		m.last = k.prev
	}
}

// foldName returns the same string for names that differ only in case.
func foldName(name string) string { return strings.ToLower(strings.ToUpper(name)) }

// foldAccents converts a savepoint name to lower case and removes its accents. This
// approximates the server's collation, which ignores most accents but not all. Because it is
// not exact, rollbackTo rejects a name whose accents differ from the savepoint's.
func foldAccents(name string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Mn, r):
			return -1
		case r == 'ß':
			return 's'
		}
		return r
	}, norm.NFD.String(foldName(name)))
}

// rollbackTo removes all savepoints after the named one. It returns the length that the row
// buffer had when that savepoint was set.
func (m *savepointList) rollbackTo(name string) (at int64, err error) {
	k := m.byName[foldAccents(name)]
	if k == nil || k.name != foldName(name) || k.epoch != m.epoch {
		return 0, ErrSavepoint
	}
	for m.last != k {
		m.remove(m.last)
	}
	return k.at, nil
}

// set adds a savepoint after the items buffered so far.
func (s *savepoints) set(name string) { s.marks.set(name, int64(len(s.held))) }

// rollbackTo drops the items that follow the named savepoint.
func (s *savepoints) rollbackTo(name string) error {
	at, err := s.marks.rollbackTo(name)
	if err != nil {
		return err
	}
	for _, item := range s.held[at:] {
		s.bytes -= itemSize(item)
	}
	clear(s.held[at:])
	s.held = s.held[:at]
	return nil
}

// bufferItem buffers i. If the buffer then exceeds maxHeld, it removes and returns all items.
func (s *savepoints) bufferItem(i event.Item) []event.Item {
	s.held = append(s.held, i)
	if s.bytes += itemSize(i); s.bytes <= maxHeld {
		return nil
	}
	s.marks.epoch++
	return s.drain()
}

// drain removes and returns all buffered items.
func (s *savepoints) drain() []event.Item {
	held := s.held
	s.held, s.bytes = nil, 0
	return held
}

func itemSize(i event.Item) int {
	if rows, ok := i.(*event.Rows); ok {
		return rows.Size
	}
	return 0
}

// onSavepoint handles SAVEPOINT name.
func (r *reader) onSavepoint(stmt string) {
	name := savepointName(stmt)
	switch {
	case name == "":
	case r.xa.current != nil:
		r.xa.current.marks.set(name, r.xa.current.len())
	case r.inTxn:
		r.savepoints.set(name)
	}
}

// onRollbackTo handles ROLLBACK TO name.
func (r *reader) onRollbackTo(stmt string) error {
	r.traceUndo(false)
	if r.xa.current == nil {
		return r.savepoints.rollbackTo(savepointName(stmt))
	}
	at, err := r.xa.current.marks.rollbackTo(savepointName(stmt))
	if err == nil {
		r.xa.truncateCurrent(at)
	}
	return err
}

// savepointName returns the name in SAVEPOINT name or ROLLBACK [WORK] TO [SAVEPOINT] name. The
// server logs it in backquotes or, with ANSI_QUOTES, in double quotes.
func savepointName(stmt string) string {
	if i := strings.IndexAny(stmt, "`\""); i >= 0 {
		return unquoteName(stmt[i+1:], stmt[i])
	}
	words := strings.Fields(stmt)
	return words[len(words)-1]
}

// unquoteName returns s up to the closing quote, with doubled quotes unescaped. It returns "" if
// there is no closing quote.
func unquoteName(s string, quote byte) string {
	for i := 0; i < len(s); i++ {
		if s[i] != quote {
			continue
		}
		if i+1 == len(s) || s[i+1] != quote {
			return strings.ReplaceAll(s[:i], string([]byte{quote, quote}), string(quote))
		}
		i++
	}
	return ""
}
