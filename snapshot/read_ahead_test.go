package snapshot

import (
	"context"
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/event"
	"cdcd/schema"
)

// asked counts the rows that queries ask for, less those that a table did not have.
type asked struct {
	served
	rows *int
}

func (s asked) Stream(ctx context.Context, q string, row func([]byte) error) error {
	var limit int
	if m := ofQuery.FindStringSubmatch(q); m[4] != "" {
		_, _ = fmt.Sscan(m[4], &limit)
	}
	*s.rows += limit
	err := s.served.Stream(ctx, q, func(packet []byte) error {
		limit--
		return row(packet)
	})
	*s.rows -= limit
	return err
}

// TestAhead copies a table while little of it becomes durable: no more is asked for
// than the bound, and the copy goes on as far as it does.
func TestAhead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = 5 * maxReadAhead / 2
		p := beginning("a", "b").WithView(event.View{}, nil)
		s := asked{served{"a": rows, "b": rows}, new(int)}
		r := reading(t, p, s)
		var last *event.Progress
		go follow(t, r, func(p *event.Progress) { last = p })
		durable := int64(0)
		for rounds := 0; durable < 2*rows; rounds++ {
			synctest.Wait()
			if ahead := int64(*s.rows) - durable; ahead > maxReadAhead {
				t.Fatalf("%d rows ahead", ahead)
			}
			if rounds > 100 || last.Rows == durable {
				t.Fatalf("it stands at %d rows, of which %d are durable", last.Rows, durable)
			}
			durable = last.Rows
			r.Durable(last)
		}
	})
}

// TestAhead_Asks: a query is as large as there is room, unless that is too little.
func TestAhead_Asks(t *testing.T) {
	f := func(ahead int64, rows, want int) {
		t.Helper()
		synctest.Test(t, func(t *testing.T) {
			a := newReadAhead(maxReadAhead, 0)
			a.rows = ahead
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if got, err := a.reserveRows(ctx, rows); got != want || (err != nil) != (want == 0) || a.rows != ahead+int64(want) {
				t.Errorf("%d rows ahead: %d of %d, want %d (%v)", ahead, got, rows, want, err)
			}
		})
	}
	f(0, maxQueryRows, maxQueryRows)
	f(maxReadAhead-minQueryRows, maxQueryRows, minQueryRows)
	f(maxReadAhead-minQueryRows+1, maxQueryRows, 0)
	f(maxReadAhead-10, 10, 10)
}

// TestAhead_Keyless copies tables without a key, of which nothing is durable before all
// of one is, and tables with a key beside and after them.
func TestAhead_Keyless(t *testing.T) {
	p := beginning("a", "k1", "k2", "b").WithView(event.View{}, nil)
	s := served{"a": 10, "k1": 2 * maxReadAhead, "k2": 3 * maxReadAhead, "b": 2 * maxReadAhead}
	r := reading(t, p, s, s)
	follow(t, r, r.Durable)
}

// follow takes all items, and has committed called with the progress of each commit.
func follow(t *testing.T, r *Reader, committed func(*event.Progress)) {
	t.Helper()
	for {
		item, err := r.Next(t.Context())
		if err != nil {
			if !errors.Is(err, io.EOF) {
				t.Error(err)
			}
			return
		}
		if c, ok := item.(event.Commit); ok {
			committed(c.Snapshot)
		}
	}
}

// reading copies the tables of a progress.
func reading(t *testing.T, p *event.Progress, sessions ...Session) *Reader {
	t.Helper()
	cfg := Config{Sessions: sessions, Progress: p, Same: func(*schema.Table, string) (bool, error) { return true, nil }}
	for _, table := range p.Tables {
		cfg.Tables = append(cfg.Tables, Table{Table: of(table.ID.Name)})
	}
	r, err := Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r
}
