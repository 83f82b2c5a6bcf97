package binlog

import (
	"encoding/binary"
	"errors"
	"testing"
)

// inPieces appends an event in parts of n bytes.
func (h *history) inPieces(n int, raw []byte) *history {
	count := (len(raw) + n - 1) / n
	for i := range count {
		flags := []byte{0}
		if i == 0 {
			flags = append([]byte{1}, le(8, uint64(len(raw)))...)
		}
		h.add(typeMariaPartialRows, 0, join(le(4, uint64(count)), le(4, uint64(i+1)), flags, raw[i*n:min(len(raw), (i+1)*n)]))
	}
	return h
}

// TestReader_Pieces joins a rows event that the server has cut.
func TestReader_Pieces(t *testing.T) {
	raw := func() []byte {
		return rawEvent(typeWriteRowsV1, 0, rowsBody(typeWriteRowsV1, 1, testRow{1, secret}, testRow{2, secret}))
	}
	open := func() *history { return mariaHistory(withChecksums).mariaGTID(0, 5, 0).tableMap(1, "t") }
	yields(t, "three", of(open().inPieces(25, raw()).xid()), "begin @1 0-7-5", "c d.t @3 1 2", "commit @7 0-7-5")
	yields(t, "one", of(open().inPieces(999, raw()).xid()), "begin @1 0-7-5", "c d.t @3 1 2", "commit @5 0-7-5")
	summed := raw()
	binary.LittleEndian.PutUint32(summed[9:], uint32(len(summed)+4))
	yields(t, "with a checksum in its size", of(open().inPieces(25, summed).xid()), "begin @1 0-7-5", "c d.t @3 1 2", "commit @7 0-7-5")
	yields(t, "the server died in it", of(open().inPieces(25, raw()).without(1).format().mariaGTID(0, 6, 0).xid()),
		"begin @1 0-7-5", "commit @6", "begin @6 0-7-6", "commit @8 0-7-6")

	f := func(what string, h *history) {
		t.Helper()
		if _, err := of(h).run(t); !errors.Is(err, errFragments) {
			t.Errorf("%s: %v", what, err)
		}
	}
	f("another event between", open().inPieces(25, raw()).without(1).xid())
	f("the first is missing", open().add(typeMariaPartialRows, 0, join(le(4, 2), le(4, 2), []byte{0, 1})))
	f("twice", open().inPieces(25, raw()).without(2).inPieces(25, raw()))
	f("no event of rows", open().inPieces(25, rawEvent(typeXID, 0, le(8, 1))))
	f("too large", open().add(typeMariaPartialRows, 0, join(le(4, 2), le(4, 1), []byte{1}, le(8, 1<<40), []byte{1})))
	f("longer than it says", open().add(typeMariaPartialRows, 0, join(le(4, 2), le(4, 1), []byte{1}, le(8, 20), make([]byte, 21))))
	f("shorter than it says", open().add(typeMariaPartialRows, 0, join(le(4, 1), le(4, 1), []byte{1}, le(8, 90), make([]byte, 21))))
}

// without takes the last n events back.
func (h *history) without(n int) *history {
	last := h.starts[len(h.starts)-n]
	h.raws, h.starts = h.raws[:len(h.raws)-n], h.starts[:len(h.starts)-n]
	h.file, h.pos = last.file, last.pos
	return h
}
