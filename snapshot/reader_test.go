package snapshot

import (
	"errors"
	"io"
	"runtime"
	"testing"
	"time"
	"weak"

	"cdcd/event"
	"cdcd/schema"
)

// TestReader_Poll has more on its way after each table but the last one, whose end nothing is to
// hold back. An earlier progress stays what it was.
func TestReader_Poll(t *testing.T) {
	r, err := Open(t.Context(), Config{
		Sessions: []Session{served{"a": 1, "b": 1, "c": 1}}, Progress: beginning("a", "b", "c").WithView(event.View{}, nil),
		Tables: []Table{{Table: of("a")}, {Table: of("b")}, {Table: of("c")}},
		Same:   func(*schema.Table, string) (bool, error) { return true, nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var commits []*event.Progress
	for more := true; more; {
		item, err := r.Next(t.Context())
		for ; item != nil && err == nil; item, more, err = r.Poll(t.Context(), time.Time{}) {
			if c, ok := item.(event.Commit); ok {
				commits = append(commits, c.Snapshot)
			}
		}
		if err != nil {
			t.Fatalf("there was said to be more: %v", err)
		}
	}
	if _, err := r.Next(t.Context()); !errors.Is(err, io.EOF) || len(commits) != 3 {
		t.Fatalf("%v after %d commits", err, len(commits))
	}
	for i, p := range commits {
		left := ""
		for _, table := range p.Tables {
			left += table.ID.Name
		}
		if want := "abc"[i+1:]; left != want {
			t.Errorf("commit %d leaves %q, want %q", i, left, want)
		}
	}
}

func TestReader_CloseReleasesSessions(t *testing.T) {
	session := &served{"a": 1}
	ref := weak.Make(session)
	r := reading(t, beginning("a").WithView(event.View{}, nil), session)
	follow(t, r, r.Durable)
	_ = r.Close()
	for i := 0; ref.Value() != nil; i++ { // a worker's goroutine may still be exiting
		if i == 100 {
			t.Fatal("the closed Reader still references its session")
		}
		runtime.GC()
	}
	if s := r.Status(); !s.Complete || s.Rows != 1 {
		t.Errorf("got status %+v, want a complete snapshot of one row", s)
	}
}
