package large

import (
	"bytes"
	"context"
	"crypto/rand"
	"strings"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/cloud/objectstore"
	"cdcd/internal/cloud/s3store"
	"cdcd/internal/large/largevalue"
	"cdcd/sink/target"
)

func probeKey(connector string) string { return largevalue.Prefix(connector) + largevalue.ProbeName }

// probe checks that the store accepts an object of the given size.
func probe(ctx context.Context, s objectstore.Store, connector string, size int) error {
	err := s.Put(ctx, probeKey(connector), bytes.NewReader(make([]byte, size)))
	if err == nil {
		_ = s.Delete(ctx, probeKey(connector)) // a connector needs no permission to delete
	}
	return err
}

// ExamineStore writes, reads, lists and deletes a test object. Only a failed write is fatal.
func ExamineStore(ctx context.Context, cfg *config.Config) (r target.Report) {
	key := probeKey(cfg.Name) + "-" + rand.Text()
	s, err := objectstore.Open(ctx, cfg.Large.Store, s3store.Driver{})
	object := objectstore.Probe{Store: s, Key: key}
	if err == nil {
		defer func() { _ = s.Close() }()
		err = object.Write(ctx)
	}
	if err != nil {
		return target.Report{Found: []event.Finding{{Fatal: true, Text: err.Error()}}}
	}
	allowed := []string{"write"}
	report := func(operation, user string, err error) {
		if err != nil {
			r.Found = append(r.Found, event.Finding{Text: user + " cannot use these credentials: " + err.Error()})
		} else {
			allowed = append(allowed, operation)
		}
	}
	report("read", "consumers", object.Read(ctx))
	report("list", "cdcd store gc", object.List(ctx))
	report("delete", "cdcd store gc", s.Delete(ctx, key))
	r.Facts = []string{"allowed in " + s.URL(largevalue.Prefix(cfg.Name)) + ": " + strings.Join(allowed, ", ")}
	return r
}
