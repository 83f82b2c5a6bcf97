package binlog

import (
	"cdcd/event"
	"cdcd/internal/gtid"
)

// txnsPerAlloc is the number of event.Txn values allocated together. For small transactions,
// separate allocations would cost more than processing the rows.
const txnsPerAlloc = 16

// txnAllocator allocates transaction metadata in batches. It never reuses memory.
type txnAllocator struct {
	txns  []event.Txn
	gtids gtid.Printer
}

// newTxn returns an empty transaction.
func (m *txnAllocator) newTxn() *event.Txn {
	if len(m.txns) == 0 {
		m.txns = make([]event.Txn, txnsPerAlloc)
	}
	t := &m.txns[0]
	m.txns = m.txns[1:]
	return t
}
