package objectstore_test

import (
	"bytes"
	"runtime"
	"testing"
	"weak"

	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/test/env/s3test"
)

func TestS3_PutDoesNotRetainContent(t *testing.T) {
	s, err := objectstore.Open(t.Context(), s3test.Start(t).Bucket(t), s3store.Driver{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	content := make([]byte, 4<<20)
	pointer := weak.Make(&content[0])
	if err := s.Put(t.Context(), "key", bytes.NewReader(content)); err != nil {
		t.Fatal(err)
	}
	runtime.GC()
	if pointer.Value() != nil {
		t.Error("the content is still referenced after Put")
	}
}
