package verify

import (
	"slices"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
)

// history decides whether one key is correct. It receives the key's entries in sorted order, and
// its size does not depend on their number.
type history struct {
	candidate
	ends      []topic.Offsets
	truncated topic.Offsets
	rechecked bool
	changed   bool
	// agreed has an element for each of candidate.last. It is true if that partition and encoding
	// agreed with the table at the row's end offsets or later. An absent row has the first ones.
	agreed []bool
}

func (h *history) reset(key keyHash) {
	h.candidate = candidate{key: key, row: rowDigest{lookup: h.row.lookup[:0]}, last: h.last[:0]}
	h.rechecked, h.changed, h.agreed = false, false, h.agreed[:0]
}

func (h *history) add(tag byte, body []byte) {
	switch tag {
	case tagRow:
		// A row is read twice if it moves, or if its range is retried. The later read sorts last.
		h.hasRow = true
		h.row.parse(body, h.key)
	case tagRecheck:
		h.rechecked = true
		h.changed = h.changed || body[0] == 0
	case tagRecord:
		var r recordDigest
		r.parse(body)
		h.addRecord(r)
	}
	h.settled = !h.changed
}

// isStranded reports whether scanState.Stranded includes the key.
func (h *history) isStranded() bool {
	return h.row.slots[0] != 0 && slices.ContainsFunc(h.last, func(r recordDigest) bool {
		return holdsRow(r) && !slices.Contains(h.row.slots[:], compare.SlotOf(r.encoding, r.Partition))
	})
}

func (h *history) addRecord(r recordDigest) {
	i := slices.IndexFunc(h.last, r.sharesSlot)
	if r.kind == compare.Foreign {
		if i < 0 || h.last[i].kind != compare.Revealing {
			return
		}
		r.kind = compare.Deleted // compaction removes the hidden value, and another delete would erase r
	}
	if i < 0 {
		i = len(h.last)
		h.last, h.agreed = append(h.last, r), append(h.agreed, !h.hasRow)
	}
	agrees := !r.live()
	if h.hasRow {
		agrees = r.kind == compare.Live && slices.Contains(h.row.values[:], r.value) && !r.precedes(h.truncated)
	}
	recent := !r.precedes(h.ends[h.row.ends])
	h.last[i] = r
	h.agreed[i] = agrees || (recent && h.agreed[i])
	h.changed = h.changed || recent
}

func (h *history) correct() bool {
	if !h.hasRow {
		return !slices.Contains(h.agreed, false)
	}
	return h.countLive() <= 1 && slices.Contains(h.agreed, true)
}
