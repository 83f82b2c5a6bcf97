package daemon

import (
	"fmt"
	"maps"
	"runtime"
	"sync"
	"weak"

	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/offsets"
	"cdcd/schema"
)

// tableCache shares identical table definitions between the connectors of a process, which
// often read the same server. This saves memory and decoding time. It holds weak pointers, so
// unused definitions are garbage collected. Its methods may be called concurrently.
type tableCache struct {
	gc        gcTuner // lowers GOGC during bulk loads and stores, and while many tables are in use
	temporary bool    // not the cache of the process, which alone may change GOGC

	mu             sync.Mutex
	byHash         map[offsets.Hash]weak.Pointer[schema.Table] // keyed by the hash of the encoded definition
	sizeAfterSweep int                                         // len(byHash) after the last sweepLocked
}

// saveMemory makes the garbage collector run more often until the returned function is called.
func (d *tableCache) saveMemory() (end func()) {
	if d == nil {
		return func() {}
	}
	return d.gc.lowerPercent()
}

func (d *tableCache) decodeTables(stored []cluster.StoredTable) (out []*schema.Table, err error) {
	out = make([]*schema.Table, len(stored))
	for i, k := range stored {
		if out[i], err = d.decodeTable(k); err != nil {
			return nil, fmt.Errorf("load the stored table definitions: %w", err)
		}
	}
	return out, nil
}

// decodeTable returns a table version, from the cache if possible. Tables with the same
// definition share everything except the version number, so callers must not modify them.
func (d *tableCache) decodeTable(k cluster.StoredTable) (*schema.Table, error) {
	version := schema.Version(k.Version())
	switch t := d.lookup(k.Hash()); {
	case t == nil:
	case t.Version == version:
		return t, nil
	default:
		clone := *t
		clone.Version = version
		return d.put(k.Hash(), &clone), nil
	}
	content, err := k.Definition()
	if err != nil {
		return nil, err
	}
	t, err := connector.DecodeTable(version, content)
	if err != nil {
		return nil, err
	}
	return d.put(k.Hash(), t), nil
}

func (d *tableCache) lookup(h offsets.Hash) *schema.Table {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.byHash[h].Value()
}

// tablesPerSample is the number of definitions that one tracked definition represents.
const tablesPerSample = 64

// put caches t and returns it.
func (d *tableCache) put(h offsets.Hash, t *schema.Table) *schema.Table {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.byHash == nil {
		d.byHash = map[offsets.Hash]weak.Pointer[schema.Table]{}
	}
	d.byHash[h] = weak.Make(t)
	if !d.temporary && h[0]%tablesPerSample == 0 {
		d.gc.countTables(tablesPerSample)
		runtime.AddCleanup(t, d.gc.countTables, -tablesPerSample)
	}
	if len(d.byHash) > 2*d.sizeAfterSweep+1024 {
		d.sweepLocked()
	}
	return t
}

// sweepLocked removes the entries whose tables were garbage collected.
func (d *tableCache) sweepLocked() {
	maps.DeleteFunc(d.byHash, func(_ offsets.Hash, t weak.Pointer[schema.Table]) bool { return t.Value() == nil })
	d.sizeAfterSweep = len(d.byHash)
}
