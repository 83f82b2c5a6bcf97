package binlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"io"
	"slices"
	"strings"

	"cdcd/binlog/internal/fields"
	"cdcd/event"
	"cdcd/internal/base/largebuf"
)

// xaBuffer stores the rows of XA branches until they commit or roll back. It belongs to one
// Tailer and survives reconnects.
type xaBuffer struct {
	cascades map[xid][]*Cascade // those of the prepared branches, which may have no captured rows
	limit    int                // memory limit in bytes for all branches; the excess spills to disk
	memory   int
	spill    spillFile
	current  *branch // the branch being read, or nil
	branches map[xid]*branch
}

const defaultHoldBytes = 16 << 20

func newXABuffer(limit int, dir string) *xaBuffer {
	return &xaBuffer{cascades: map[xid][]*Cascade{}, limit: cmp.Or(limit, defaultHoldBytes), spill: spillFile{dir: dir}, branches: map[xid]*branch{}}
}

// branch stores the serialized rows events of one XA branch. If an event would exceed the
// memory limit, the whole branch moves to the spill file.
type branch struct {
	txn       *event.Txn
	bindings  []*tableBinding // tables that the stored events refer to by index
	memory    []byte
	extent    *extent       // location in the spill file; nil while in memory
	marks     savepointList // number of bytes stored at each savepoint
	cascades  []*Cascade    // marked again at the commit
	isPartial bool          // it was read from an archived chain that may lack captured tables
}

func (b *branch) len() int64 {
	if b.extent != nil {
		return b.extent.length
	}
	return int64(len(b.memory))
}

// beginBranch starts buffering a branch for txn.
func (h *xaBuffer) beginBranch(txn *event.Txn) {
	h.abortCurrent()
	h.current = &branch{txn: txn}
}

// abortCurrent discards the partially read branch, if any.
func (h *xaBuffer) abortCurrent() {
	if h.current != nil {
		h.freeBranch(h.current)
	}
	h.current = nil
}

// detachCurrent returns the XA branch being read and sets h.current to nil. The caller must
// store or free the branch.
func (h *xaBuffer) detachCurrent() *branch {
	b := h.current
	h.current = nil
	return b
}

// storePrepared stores a prepared branch, replacing any with the same XID.
func (h *xaBuffer) storePrepared(x xid, b *branch) {
	h.dropBranch(x)
	b.marks = savepointList{}
	h.branches[x] = b
}

// dropBranch discards branch x if it is buffered.
func (h *xaBuffer) dropBranch(x xid) {
	if b := h.branches[x]; b != nil {
		delete(h.branches, x)
		h.freeBranch(b)
	}
}

// retainOnly discards the partially read XA branch and all buffered branches that are not in
// the given list.
func (h *xaBuffer) retainOnly(prepared []event.Branch) {
	h.abortCurrent()
	known := map[xid]bool{}
	for _, p := range prepared {
		known[xid(p.XID)] = true
	}
	for x := range h.branches {
		if !known[x] {
			h.dropBranch(x)
		}
	}
}

// freeBranch releases a branch's memory and disk space. Rows already read from it stay valid.
func (h *xaBuffer) freeBranch(b *branch) {
	h.memory -= len(b.memory)
	h.spill.freeExtent(b.extent)
	b.memory, b.extent = nil, nil
}

func (h *xaBuffer) close() error { return h.spill.close() }

// rawRows is an undecoded rows event with the context needed to decode it later, even after the
// binlog file or format description has changed.
type rawRows struct {
	header     *header
	postHeader int
	start      uint64
	binding    *tableBinding
	origin     origin
	body       []byte
}

// recordHeaderSize is the size of the fixed fields of a serialized rows event in the XA buffer.
// The SQL text, the tags and the event body follow them.
const recordHeaderSize = 34

// tagSeparator separates sqlcommenter tag values in the XA buffer. It is unambiguous because
// the values never contain control characters.
const tagSeparator = "\x00"

// addRows appends a rows event to the current branch.
func (h *xaBuffer) addRows(r rawRows) error {
	b := h.current
	le := binary.LittleEndian
	head := append(make([]byte, 0, recordHeaderSize), byte(r.header.Type), byte(r.postHeader))
	head = le.AppendUint32(head, r.header.Timestamp)
	head = le.AppendUint32(head, r.header.ServerID)
	head = le.AppendUint64(head, r.start)
	head = le.AppendUint32(head, b.bindingIndex(r.binding))
	tags := strings.Join(r.origin.tags, tagSeparator)
	head = le.AppendUint32(head, uint32(len(r.origin.query)))
	head = le.AppendUint32(head, uint32(len(tags)))
	head = le.AppendUint32(head, uint32(len(r.body)))
	return h.write(b, head, []byte(r.origin.query), []byte(tags), r.body)
}

// bindingIndex returns the index of the given table binding in b.bindings, adding it if needed.
// It searches backwards, because consecutive events usually belong to the same table.
func (b *branch) bindingIndex(bound *tableBinding) uint32 {
	for i, known := range slices.Backward(b.bindings) {
		if known == bound {
			return uint32(i)
		}
	}
	b.bindings = append(b.bindings, bound)
	return uint32(len(b.bindings) - 1)
}

func (h *xaBuffer) write(b *branch, parts ...[]byte) error {
	size := 0
	for _, p := range parts {
		size += len(p)
	}
	if b.extent == nil && h.memory+size > h.limit {
		if err := h.spillBranch(b); err != nil {
			return err
		}
	}
	if b.extent != nil {
		return h.spill.append(b.extent, parts...)
	}
	for _, p := range parts {
		b.memory = append(b.memory, p...)
	}
	h.memory += size
	return nil
}

// spillBranch moves a branch to the spill file.
func (h *xaBuffer) spillBranch(b *branch) error {
	e, err := h.spill.newExtent()
	if err != nil {
		return err
	}
	b.extent = e
	err = h.spill.append(e, b.memory)
	h.memory -= len(b.memory)
	b.memory = nil
	return err
}

// truncateCurrent shortens the current branch to its length at a savepoint.
func (h *xaBuffer) truncateCurrent(length int64) {
	b := h.current
	if b.extent != nil {
		b.extent.length = length // the current branch has the last extent in the spill file
		return
	}
	h.memory -= len(b.memory) - int(length)
	b.memory = b.memory[:length]
}

// branchReader reads the buffered rows events of an XA branch in order.
type branchReader struct {
	bindings []*tableBinding
	memory   []byte
	file     io.Reader // reads the spill file; nil if the branch is in memory
}

func (h *xaBuffer) openBranch(b *branch) *branchReader {
	r := &branchReader{bindings: b.bindings, memory: b.memory}
	if b.extent != nil {
		r.file = h.spill.openExtent(b.extent)
	}
	return r
}

// next returns the next rows event, or io.EOF after the last one.
func (r *branchReader) next() (rawRows, error) {
	b, err := r.readBytes(recordHeaderSize)
	if err != nil {
		return rawRows{}, err
	}
	f := fields.Reader{Data: b}
	h := rawRows{header: &header{Type: eventType(f.U8())}, postHeader: int(f.U8())}
	h.header.Timestamp, h.header.ServerID, h.start = f.U32(), f.U32(), f.U64()
	number, query, tags, body := f.U32(), int(f.U32()), int(f.U32()), int(f.U32())
	if b, err = r.readBytes(query + tags + body); err != nil {
		return rawRows{}, errors.Join(errSpillShort, err)
	}
	h.binding, h.origin.query, h.body = r.bindings[number], string(b[:query]), b[query+tags:]
	if tags > 0 {
		h.origin.tags = strings.Split(string(b[query:query+tags]), tagSeparator)
	}
	return h, nil
}

var errSpillShort = errors.New("buffered XA rows are truncated")

// readBytes returns the next n bytes, which the caller may keep, or io.EOF at the end.
func (r *branchReader) readBytes(n int) ([]byte, error) {
	if r.file != nil {
		b := largebuf.Make(n)[:n]
		_, err := io.ReadFull(r.file, b)
		return b, err
	}
	if len(r.memory) < n {
		return nil, io.EOF
	}
	b := r.memory[:n:n]
	r.memory = r.memory[n:]
	return b, nil
}
