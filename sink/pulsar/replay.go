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
	k := digestOf(digest{}, key)
	floor, known := r.floors[k]
	if passed {
		if known {
			r.floors[k] = r.messages
		}
		return
	}
	change := digestOf(k, id)
	if r.changes[change] == 0 && r.budget.Add(-1) < 0 {
		r.overflow = true
		return
	}
	r.changes[change], r.floors[k] = r.messages, floor
}

// skip reports whether to omit the connector's next message. If not, it must be published.
func (r *replay) skip(key, id string) bool {
	k := digestOf(digest{}, key)
	floor, known := r.floors[k]
	if !known {
		return false
	}
	change := digestOf(k, id)
	index := r.changes[change]
	delete(r.changes, change)
	if index <= floor {
		r.floors[k] = math.MaxInt64
		return false
	}
	r.floors[k] = index
	return true
}
