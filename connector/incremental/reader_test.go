package incremental

import (
	"context"
	"errors"
	"net"
	"testing"

	"cdcd/internal/base/dial"
)

// The end of a session must not fail the table's snapshot, which would set a mark.
func TestReadChunk_CancelledReadIsRetried(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	ctx = dial.With(ctx, func(context.Context, string, string) (net.Conn, error) {
		cancel()
		return nil, context.Canceled
	})
	defer cancel()
	r := &pooledReader{}
	if err := r.readChunk(ctx, chunkJob{}).err; !errors.Is(err, errRetryChunk) {
		t.Errorf("got %v, want %v", err, errRetryChunk)
	}
}
