package binlog

import (
	"fmt"
	"sync"
	"sync/atomic"

	"cdcd/event"
)

// rowsItem holds a yielded rows event and its reader. The event's bytes are stored separately.
type rowsItem struct {
	rows   event.Rows
	reader rowsReader
}

// newItem converts the rows event to an item of txn. The item stays valid after the next event
// is read.
func (e *rawRows) newItem(txn *event.Txn, memory *rowsAllocator) (*event.Rows, error) {
	b := e.binding
	item, body := memory.allocItem(e.body)
	h := &item.reader.header
	if err := h.parse(e.header.Type, body, e.postHeader); err != nil {
		return nil, fmt.Errorf("%w: %w", event.ErrDamaged, err)
	}
	if err := b.plan.initReader(&item.reader); err != nil {
		return nil, err
	}
	item.reader.txn = txn
	r := &item.rows
	r.Table, r.Period, r.Reader = b.table, b.period, &item.reader
	r.Op, r.Size, r.Partial = h.op, max(len(body), len(h.images)), h.isIncomplete()
	setMeta(&r.Meta, txn, txn.File, e.header, e.start, &e.origin)
	return r, nil
}

// rowsAllocator stores rows events contiguously in blocks. Three goroutines read each event in
// turn, and the CPU prefetches only sequential memory. A block is reused once all its events
// are recycled; otherwise it is garbage collected.
type rowsAllocator struct {
	block *rowsBlock // the block being filled, or nil
	used  int        // number of items allocated from block
	pool  sync.Pool  // *rowsBlock
}

// rowsBlock stores consecutive rows events.
type rowsBlock struct {
	items  [blockItems]rowsItem
	bodies []byte
	refs   atomic.Int32 // number of items not yet recycled or released
	pool   *sync.Pool
}

const (
	blockItems = 32
	blockBytes = 16 << 10 // minimum capacity of rowsBlock.bodies
)

// allocItem returns an empty item and a body that stays valid after the next event is read.
func (m *rowsAllocator) allocItem(body []byte) (*rowsItem, []byte) {
	if len(body) > maxBorrowedEvent {
		return new(rowsItem), body
	}
	if b := m.block; b == nil || m.used == blockItems || len(body) > cap(b.bodies)-len(b.bodies) {
		m.startBlock(len(body))
	}
	b := m.block
	item, start := &b.items[m.used], len(b.bodies)
	m.used++
	item.reader.block, b.bodies = b, append(b.bodies, body...)
	return item, b.bodies[start:len(b.bodies):len(b.bodies)]
}

// startBlock switches to a block with room for size bytes. Oversized buffers are not reused,
// because queue limits count event sizes rather than capacity.
func (m *rowsAllocator) startBlock(size int) {
	m.finishBlock()
	b, ok := m.pool.Get().(*rowsBlock)
	if !ok {
		b = &rowsBlock{pool: &m.pool}
	}
	if capacity := max(blockBytes, 2*size); cap(b.bodies) < size || cap(b.bodies) > 2*capacity {
		b.bodies = make([]byte, 0, capacity)
	}
	clear(b.items[:])
	b.refs.Store(blockItems)
	m.block, m.used, b.bodies = b, 0, b.bodies[:0]
}

// finishBlock releases the unused items of the current block.
func (m *rowsAllocator) finishBlock() {
	if m.block != nil && m.used < blockItems {
		m.block.release(blockItems - m.used)
	}
	m.block = nil
}

func (b *rowsBlock) release(items int) {
	if b.refs.Add(int32(-items)) == 0 {
		b.pool.Put(b)
	}
}

// Recycle implements [event.Recycler].
func (r *rowsReader) Recycle() {
	if b := r.block; b != nil {
		r.block = nil
		b.release(1)
	}
}
