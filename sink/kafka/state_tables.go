package kafka

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/sink/target"
)

// tablePrefix begins the key of a table definition in the state topic.
const tablePrefix = "table/"

// maxTombstones limits the tombstones of PruneTables in one transaction, which must fit into a quota.
const maxTombstones = 2000

// ReplaceTables makes the next commit replace the committed table definitions up to a version. It reads
// the state topic, and writes only the differences. It may run concurrently with commits.
func (t *Transactional) ReplaceTables(ctx context.Context, upTo event.TableVersion, tables []target.TableRecord) error {
	missing, tombstones, err := t.diffTables(ctx, upTo, tables)
	t.PutTables(append(missing, tombstones...))
	return err
}

// PruneTables is like ReplaceTables, but spreads the tombstones over several commits. The topic must be
// valid without them, and the session must not reuse their versions.
func (t *Transactional) PruneTables(ctx context.Context, upTo event.TableVersion, tables []target.TableRecord) error {
	missing, tombstones, err := t.diffTables(ctx, upTo, tables)
	t.k.mu.Lock()
	defer t.k.mu.Unlock()
	t.batcher.tables, t.batcher.tombstones = append(t.batcher.tables, missing...), tombstones
	return err
}

// HasQueuedTables reports whether definitions or tombstones need another commit.
func (t *Transactional) HasQueuedTables() bool {
	t.k.mu.Lock()
	defer t.k.mu.Unlock()
	return len(t.batcher.tables)+len(t.batcher.tombstones) > 0
}

// diffTables returns the missing definitions, newest first, and the tombstones, oldest first. A mirror
// that has only a prefix of them therefore has no table without the entry that drops it.
func (t *Transactional) diffTables(ctx context.Context, upTo event.TableVersion, tables []target.TableRecord) (missing, tombstones []target.TableRecord, _ error) {
	obsolete, err := t.listTableKeys(ctx, upTo)
	if err != nil {
		return nil, nil, &ResolveError{Op: "read state", Err: err}
	}
	for _, table := range tables {
		key := tableKey(table)
		if intact := obsolete[key]; !intact {
			missing = append(missing, table)
		}
		delete(obsolete, key)
	}
	for _, key := range slices.Sorted(maps.Keys(obsolete)) {
		number, _, _ := strings.Cut(strings.TrimPrefix(key, tablePrefix), "/")
		version, _ := strconv.ParseUint(number, 10, 64) // an invalid key comes first
		tombstones = append(tombstones, target.TableRecord{Version: event.TableVersion(version), Tombstone: key})
	}
	slices.SortStableFunc(missing, func(a, b target.TableRecord) int { return cmp.Compare(b.Version, a.Version) })
	slices.SortStableFunc(tombstones, func(a, b target.TableRecord) int { return cmp.Compare(a.Version, b.Version) })
	return missing, tombstones, nil
}

// listTableKeys returns the keys of the definitions up to a version, and whether each is intact.
func (t *Transactional) listTableKeys(ctx context.Context, upTo event.TableVersion) (map[string]bool, error) {
	l, err := t.openStateReader(ctx)
	if err != nil {
		return nil, err
	}
	l.maxBytes = 1 << 20
	start, end, err := l.offsetRange(ctx)
	if err != nil && !errors.Is(err, errOpenTransaction) { // that transaction is the sink's own
		return nil, err
	}
	keys := map[string]bool{}
	return keys, l.read(ctx, start, end, func(r record) error {
		switch key := string(r.key); {
		case r.value == nil:
			delete(keys, key)
		case strings.HasPrefix(key, tablePrefix):
			if table, err := parseTable(key, r.value); table.Version <= upTo {
				keys[key] = err == nil
			}
		}
		return nil
	})
}
