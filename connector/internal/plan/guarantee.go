package plan

// Guarantee describes how a sink delivers the records that precede a crash.
type Guarantee uint8

// The delivery guarantees. A custom sink may be Deduplicated | Atomic.
const (
	AtLeastOnce  Guarantee = 0 // the records after the stored state are published again
	Deduplicated Guarantee = 1 // like AtLeastOnce, but the sink skips the streamed records that it has
	Atomic       Guarantee = 2 // the records and the state after them are committed together
)

// MayRepeat reports whether consumers may have records that the stored state does not cover.
func (g Guarantee) MayRepeat() bool { return g&Atomic == 0 }

// StoresState reports whether the sink stores the whole state and fences its previous writer.
// Otherwise only raft has the state, without row keys.
func (g Guarantee) StoresState() bool { return g&Atomic != 0 }

// NeedsMessageIDs reports whether the sink needs an id with each streamed record.
func (g Guarantee) NeedsMessageIDs() bool { return g&Deduplicated != 0 }
