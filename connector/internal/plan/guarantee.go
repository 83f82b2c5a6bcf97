package plan

// Guarantee is what a sink promises about the records that precede a crash.
type Guarantee uint8

// The delivery guarantees.
const (
	AtLeastOnce  Guarantee = iota // the records after the stored state are published again
	Deduplicated                  // like AtLeastOnce, but the sink skips the streamed records that it has
	Atomic                        // the records and the state after them are committed together
)

// MayRepeat reports whether consumers may have records that the stored state does not cover.
func (g Guarantee) MayRepeat() bool { return g != Atomic }

// StoresState reports whether the sink stores the whole state and fences its previous writer.
// Otherwise only raft has the state, without row keys.
func (g Guarantee) StoresState() bool { return g == Atomic }

// NeedsMessageIDs reports whether the sink needs an id with each streamed record.
func (g Guarantee) NeedsMessageIDs() bool { return g == Deduplicated }
