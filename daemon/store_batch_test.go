package daemon

import (
	"context"
	"slices"
	"testing"

	"cdcd/cluster"
	"cdcd/schema"
)

// batchRecorder records the size of each batch.
type batchRecorder struct {
	tableStore
	sizes []int
}

func (r *batchRecorder) PutTables(_ context.Context, tables []cluster.Table) error {
	r.sizes = append(r.sizes, len(tables))
	return nil
}

func TestPutTables_KeepsVersionInOneBatch(t *testing.T) {
	var tables []*schema.Table
	for i := range schema.Version(tableBatch + 3) {
		tables = append(tables, &schema.Table{Version: (i + 3) / 2}) // one table, and then renames
	}
	var store batchRecorder
	if err, want := putTables(t.Context(), &store, tables), []int{tableBatch + 1, 2}; err != nil || !slices.Equal(store.sizes, want) {
		t.Errorf("got batches of %v, %v; want %v", store.sizes, err, want)
	}
}
