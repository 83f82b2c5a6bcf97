package pulsar

import (
	"crypto/sha256"
	"math"
	"sync/atomic"
)

// digest is a truncated SHA-256, so that memory does not depend on the size of keys.
type digest [16]byte

func digestOf(parent digest, text string) digest {
	var buffer [256]byte
	sum := sha256.Sum256(append(append(buffer[:0], parent[:]...), text...))
	return digest(sum[:len(parent)])
}

func digestChange(key, id string) (ofKey, ofChange digest) {
	ofKey = digestOf(digest{}, key)
	return ofKey, digestOf(ofKey, id)
}

// replay holds the changes that a partition contains and the connector will send again.
//
// A change is skipped only if its last copy follows every copy of the key's earlier changes.
// The key's last message is then its newest change, even if some session wrote duplicates.
type replay struct {
	changes  map[digest]int64 // by key and id: the index of the last copy
	floors   map[digest]int64 // by key: the highest index of an earlier change
	messages int64
	budget   *atomic.Int64 // how many more changes the session may hold
	overflow bool
}

func newReplay(budget *atomic.Int64) *replay {
	return &replay{changes: map[digest]int64{}, floors: map[digest]int64{}, budget: budget}
}

// add records the partition's next message. passed means that it precedes the resumed position.
func (r *replay) add(key, id string, passed bool) {
	r.messages++
	k, change := digestChange(key, id)
	floor, known := r.floors[k]
	if passed {
		if known {
			r.floors[k] = r.messages
		}
		return
	}
	if r.changes[change] == 0 && r.budget.Add(-1) < 0 {
		r.overflow = true
		return
	}
	r.changes[change], r.floors[k] = r.messages, floor
}

// remove forgets a change, and returns the index of its last copy, or 0.
func (r *replay) remove(change digest) int64 {
	index := r.changes[change]
	delete(r.changes, change)
	return index
}

// skip reports whether to omit the connector's next message. If not, it must be published, even
// if it was found.
func (r *replay) skip(key, change digest) (skip, found bool) {
	floor, known := r.floors[key]
	if !known {
		return false, false
	}
	index := r.remove(change)
	if index <= floor {
		r.floors[key] = math.MaxInt64
		return false, index > 0
	}
	r.floors[key] = index
	return true, true
}
