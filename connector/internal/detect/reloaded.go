package detect

import (
	"context"
	"maps"
	"math"
	"reflect"
	"slices"

	"cdcd/internal/mark"
	"cdcd/schema"
)

// doubtReloaded handles a start that keeps its position, but replaces the stored definitions with the
// server's. The binlog may lack the DDL that explains a difference.
func (s *Start) doubtReloaded(ctx context.Context, stored schema.Version) error {
	history, err := s.observer.cfg.LoadHistory(ctx, math.MaxInt64) // deletes no version
	if err != nil {
		return err
	}
	changed := map[schema.ID]*schema.Table{}
	for _, t := range history {
		switch {
		case t.Version > stored:
		case Exists(t):
			changed[t.ID] = t
		case t.From == "": // otherwise it is a definition for a later position
			delete(changed, t.ID)
		}
	}
	for _, t := range s.listTables() {
		if before := changed[t.ID]; before != nil && reflect.DeepEqual(before.Columns, t.Columns) && slices.Equal(before.Key, t.Key) {
			delete(changed, t.ID)
		} else {
			changed[t.ID] = t
		}
	}
	s.marks.Add(mark.Cause{Reason: mark.Unverified, Tables: slices.Collect(maps.Keys(changed)), Alters: true}, "snapshot.mode=recovery replaced the table's definition")
	return nil
}
