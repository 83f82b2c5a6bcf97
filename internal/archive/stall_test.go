package archive

import (
	"context"
	"errors"
	"io"
	"iter"
	"testing"
	"testing/synctest"

	"cdcd/internal/cloud/objectstore"
)

// hungStore behaves like a directory on an unreachable file server.
type hungStore struct{ objectstore.Store }

func (hungStore) Get(ctx context.Context, _ string) (io.ReadCloser, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (hungStore) List(ctx context.Context, _ string) iter.Seq2[objectstore.Object, error] {
	<-ctx.Done()
	return func(yield func(objectstore.Object, error) bool) { yield(objectstore.Object{}, ctx.Err()) }
}

func TestArchive_HungStoreTimesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := &Archive{store: hungStore{}}
		_, listErr := a.List(t.Context())
		_, openErr := a.OpenSegment(t.Context(), Name{})
		for _, err := range []error{listErr, openErr} {
			if !errors.Is(err, ErrUnavailable) || errors.Is(err, context.Canceled) {
				t.Errorf("got %v, want only ErrUnavailable", err)
			}
		}
	})
}
