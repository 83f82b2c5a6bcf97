package binlog

import (
	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// groupsAtOnce is for how many groups memory is allocated at once. Where transactions are
// small, the allocations of each would cost more than its rows.
const groupsAtOnce = 16

// groupMemory allocates what items tell of a group. It uses nothing again.
type groupMemory struct {
	txns  []event.Txn
	gtids gtid.Printer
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
