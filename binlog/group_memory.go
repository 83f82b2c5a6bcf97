package binlog

import (
	"strings"

	"cdcd/digits"
	"cdcd/event"
)

// groupsAtOnce is for how many groups memory is allocated at once. Where transactions are
// small, the allocations of each would cost more than its rows.
const groupsAtOnce = 16

// groupMemory allocates what items tell of a group. It uses nothing again.
type groupMemory struct {
	txns  []event.Txn
	texts strings.Builder

	last   []byte // the text of the last GTID
	origin sid    // of that, on MySQL
	number int    // where its number begins; 0 where that is not known
}

// txn returns an empty transaction.
func (m *groupMemory) txn() *event.Txn {
	if len(m.txns) == 0 {
		m.txns = make([]event.Txn, groupsAtOnce)
	}
	t := &m.txns[0]
	m.txns = m.txns[1:]
	return t
}

// text is id.String().
func (m *groupMemory) text(id gtid) string {
	g, ok := id.(*mysqlGTID)
	if !ok {
		return id.String()
	}
	if m.number == 0 || g.sid != m.origin {
		m.last, m.origin = g.sid.appendPrefix(m.last[:0]), g.sid
		m.number = len(m.last)
	}
	m.last = digits.AppendUint(m.last[:m.number], g.gno)
	if m.texts.Cap()-m.texts.Len() < len(m.last) {
		m.texts.Reset()
		m.texts.Grow(groupsAtOnce * len(m.last))
	}
	start := m.texts.Len()
	m.texts.Write(m.last)
	return m.texts.String()[start:]
}
