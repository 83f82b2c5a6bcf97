package incremental

import (
	"testing"

	"cdcd/internal/base/throttle"
	"cdcd/schema"
)

func TestReserveChunk_RequestsOnlyRowsThatFit(t *testing.T) {
	table := &schema.Table{Key: []int{0}}
	for rowBytes, want := range map[int]int{0: 1024, 100: 1024, 2 << 20: 8, 100 << 20: 1} {
		e := Stream{cfg: options{Rows: 1024}, lastChunks: map[schema.ID]throttle.Usage{table.ID: {Rows: 10, Bytes: 10 * rowBytes}}}
		if got, _ := e.reserveChunk(table); got != want {
			t.Errorf("rows of %d bytes: requested %d, want %d", rowBytes, got, want)
		}
	}
}
