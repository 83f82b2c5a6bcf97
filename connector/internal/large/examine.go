package large

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"strings"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/largevalue"
	"cdcd/internal/objectstore"
	"cdcd/sink/target"
)

const probeContent = "cdcd permission check"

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
	s, err := objectstore.Open(ctx, cfg.Large.Store)
	if err == nil {
		defer func() { _ = s.Close() }()
		err = s.Put(ctx, key, strings.NewReader(probeContent))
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
	report("read", "consumers", readProbe(ctx, s, key))
	report("list", "cdcd store gc", listProbe(ctx, s, key))
	report("delete", "cdcd store gc", s.Delete(ctx, key))
	r.Facts = []string{"allowed in " + s.URL(largevalue.Prefix(cfg.Name)) + ": " + strings.Join(allowed, ", ")}
	return r
}

func readProbe(ctx context.Context, s objectstore.Store, key string) error {
	object, err := s.Get(ctx, key)
	if err != nil {
		return err
	}
	defer object.Close()
	content, err := io.ReadAll(io.LimitReader(object, int64(len(probeContent)+1)))
	if err == nil && string(content) != probeContent {
		return errors.New("the store returned different content for the test object")
	}
	return err
}

func listProbe(ctx context.Context, s objectstore.Store, key string) error {
	for object, err := range s.List(ctx, key) {
		if err != nil || object.Key == key {
			return err
		}
	}
	return errors.New("the store does not list the test object")
}
