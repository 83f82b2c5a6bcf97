package kafka

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/sink/target"
)

// tablePrefix begins the key of a table definition in the state topic.
const tablePrefix = "table/"

// ReplaceTables makes the next commit replace the committed table definitions up to a version. It reads
// the state topic, and writes only the differences. It may run concurrently with commits.
func (t *Transactional) ReplaceTables(ctx context.Context, upTo event.TableVersion, tables []target.TableRecord) error {
	obsolete, err := t.listTableKeys(ctx, upTo)
	if err != nil {
		return &ResolveError{Op: "read state", Err: err}
	}
	var changes []target.TableRecord
	for _, table := range tables {
		key := tableKey(table)
		if intact := obsolete[key]; !intact {
			changes = append(changes, table)
		}
		delete(obsolete, key)
	}
	for _, key := range slices.Sorted(maps.Keys(obsolete)) {
		changes = append(changes, target.TableRecord{Tombstone: key})
	}
	t.PutTables(changes)
	return nil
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
