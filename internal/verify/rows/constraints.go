package rows

import (
	"context"
	"slices"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

// CascadingKeys returns the table's foreign keys that can change or delete its rows.
func (t *Table) CascadingKeys(ctx context.Context) ([]schema.ForeignKey, error) {
	if err := t.CheckDefinition(ctx); err != nil {
		return nil, err
	}
	keys, _ := schema.ForeignKeys(schema.DDL{Statement: t.create}, schema.FlavorUnknown)
	return keys, nil
}

// FindExisting reports for each key whether it has a row. All keys must have the same columns.
func (t *Table) FindExisting(ctx context.Context, keys []Key) ([]bool, error) {
	var columns, owners []int
	var tuples [][]event.Value
	for i, key := range keys {
		var own [][]event.Value
		columns, own = key.Values()
		tuples, owners = append(tuples, own...), append(owners, slices.Repeat([]int{i}, len(own))...)
	}
	set, err := snapshot.NewKeySet(t.def, columns, tuples)
	if err != nil {
		return nil, err
	}
	exists := make([]bool, len(keys))
	return exists, t.ReadKeys(ctx, keys, func(b *Batch) error {
		defer clear(b.row)
		for r := b.scanned.Reader(true); ; {
			if more, err := r.Next(nil, b.row); !more || err != nil {
				return err
			}
			if i := set.Index(b.row); i >= 0 {
				exists[owners[i]] = true
			}
		}
	})
}
