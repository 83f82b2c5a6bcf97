package cdcd_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"testing"
	"time"

	cdcd "cdcd/clients/go"
)

func expandTestdata(s string) string {
	dir, _ := filepath.Abs("../testdata")
	return strings.ReplaceAll(s, "$TESTDATA", dir)
}

func (r *runner) runResolver(ctx context.Context, s step) (_ any, err error) {
	var lines []string
	switch s.Do {
	case "resolver":
		var store *cdcd.Store
		if s.Store != "" {
			store, err = cdcd.NewStore(expandTestdata(s.Store), r.openObject)
		}
		r.resolver = cdcd.NewResolver(s.Limit, store)
		return nil, err
	case "resolve":
		r.objects = s.Objects
		whole, ok, err := r.resolver.Resolve(ctx, s.Record.kafka())
		if !ok {
			return nil, err
		}
		if whole.Value == nil {
			whole.Value = []byte("null")
		}
		return fmt.Sprintf("%v from %d: %s", whole, whole.ResumeOffset(), whole.Value), err
	case "forget":
		r.resolver.Forget(s.Topic, 0)
		return nil, nil
	case "expire":
		for _, err := range r.resolver.Expire(time.Duration(s.Seconds) * time.Second) {
			lines = append(lines, strings.TrimPrefix(err.Error(), "incomplete value at "))
		}
	case "offsets":
		for p, offset := range r.resolver.Offsets() {
			lines = append(lines, fmt.Sprintf("%s[%d]@%d", p.Topic, p.Partition, offset))
		}
	}
	return sorted(lines), nil
}

func (r *runner) openObject(_ context.Context, bucket, key string) (io.ReadCloser, error) {
	content, ok := r.objects[bucket+"/"+key]
	if !ok {
		return nil, cdcd.ErrMissingObject
	}
	if content == nil {
		return nil, fmt.Errorf("unavailable credentials: %w", fs.ErrNotExist)
	}
	return io.NopCloser(strings.NewReader(*content)), nil
}

func (r *runner) resolveAll(ctx context.Context, records []record) (all []cdcd.Record, _ error) {
	for _, rec := range records {
		whole, ok, err := r.resolver.Resolve(ctx, rec.kafka())
		if err != nil {
			return nil, err
		}
		if ok {
			all = append(all, whole)
		}
	}
	return all, nil
}

func FuzzResolver(f *testing.F) {
	content := "abab"
	sum := fmt.Sprintf("%x", sha256.Sum256([]byte(content)))
	f.Add("a|0|2|4|" + sum + "|ab\na|1|2|4|" + sum + "|ab\nsize=4,sha256=" + sum + "|s3://b/p/x")
	store, err := cdcd.NewStore("s3://b/p", (&runner{objects: map[string]*string{"b/p/x": &content}}).openObject)
	check(f, err)
	// A line is a record: five part headers or one reference header, and then the value.
	parse := func(line string) cdcd.Record {
		fields := strings.Split(line, "|")
		headers := map[string][]byte{"__large.message.backed.value": {1}, "cdcd.reference": []byte(fields[0])}
		if len(fields) > 5 {
			for i, name := range []string{"id", "index", "count", "size", "sha256"} {
				headers["cdcd.chunk."+name] = []byte(fields[i])
			}
		}
		return cdcd.Record{Value: []byte(fields[len(fields)-1]), Headers: headers}
	}
	f.Fuzz(func(t *testing.T, lines string) {
		resolver := cdcd.NewResolver(3000, store)
		for i, line := range strings.Split(lines, "\n") {
			r := parse(line)
			r.Offset = int64(i)
			whole, ok, _ := resolver.Resolve(t.Context(), r)
			if ok && !strings.Contains(strings.ToLower(line), fmt.Sprintf("%x", sha256.Sum256(whole.Value))) {
				t.Fatalf("record %d has an unverified value", i)
			}
		}
		resolver.Expire(0)
		probe := parse("a|0|2|3000|" + sum + "|")
		probe.Partition = 1 // in partition 0, the backward seek would free the memory
		if _, _, err := resolver.Resolve(t.Context(), probe); !strings.Contains(fmt.Sprint(err), " 0 of 3000 bytes") {
			t.Fatalf("memory is still reserved: %v", err)
		}
	})
}
