package pipeline

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/sink/format"
)

// ticking is a source whose items happen at given times, in milliseconds.
type ticking struct {
	pipelinetest.Scripted
	at  []int64
	now int64
}

func (s *ticking) Next(ctx context.Context) (event.Item, error) {
	if len(s.at) > 0 {
		s.now, s.at = s.at[0], s.at[1:]
	}
	return s.Scripted.Next(ctx)
}

// beating runs items, one each 400 ms, with a heartbeat each second.
func beating(t *testing.T, immediate bool, items []event.Item, from event.State) *pipelinetest.Transcript {
	t.Helper()
	j, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql", KeySchemas: false})
	if err != nil {
		t.Fatal(err)
	}
	src := &ticking{Scripted: pipelinetest.Scripted{Items: items}, now: 1000}
	for i := range items {
		src.at = append(src.at, int64(1400+400*i))
	}
	s := &pipelinetest.Transcript{}
	p := testConfig(src, s, pipelinetest.Blocks{}, 1<<20)
	p.State, p.EventIDs = from, true
	p.Heartbeats = &Heartbeats{Printer: j.Heartbeats("beats"), Interval: time.Second, Immediate: immediate, Now: func() time.Time { return time.UnixMilli(src.now) }}
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return s
}

func beatsOf(s *pipelinetest.Transcript) (times []string) {
	for _, r := range s.Records {
		if beat, ok := strings.CutPrefix(r, `beats {"serverName":"p"} {"ts_ms":`); ok {
			times = append(times, beat)
		}
	}
	return times
}

// A heartbeat comes at the first boundary after the interval, never inside of a
// transaction, without ids, and with a state after it.
func TestHeartbeats_AtBoundaries(t *testing.T) {
	s := beating(t, true, pipelinetest.TwoTables(1, 7), event.State{}) // boundaries at 2200 and 5800
	if got := beatsOf(s); !slices.Equal(got, []string{"1000}", "2200}", "5800}"}) {
		t.Error(got)
	}
	if last := len(s.Records); s.Had[len(s.Had)-1] != last || !strings.Contains(s.Records[last-1], "5800") {
		t.Errorf("the last state has %d of %d records", s.Had[len(s.Had)-1], last)
	}
	resumed := beating(t, false, pipelinetest.TwoTables(1), event.State{})
	if got := beatsOf(resumed); !slices.Equal(got, []string{"2200}"}) {
		t.Errorf("a session that goes on: %v", got)
	}
}

// An idle server gives heartbeats, too; what it reports moves no position that has
// no file.
func TestHeartbeats_IdleServer(t *testing.T) {
	f := func(file string) {
		t.Helper()
		beat := event.Heartbeat{Position: event.Position{File: "f", Offset: 7}}
		s := beating(t, false, slices.Repeat([]event.Item{beat}, 6), event.State{Position: event.Position{File: file}})
		if got := beatsOf(s); !slices.Equal(got, []string{"2200}", "3400}"}) {
			t.Errorf("%q: %v", file, got)
		}
		if last := len(s.States) - 1; s.States[last].Position.File != file || s.Had[last] != 2 {
			t.Errorf("%q: the last state is %+v behind %d records", file, s.States[last], s.Had[last])
		}
	}
	f("f")
	f("")
}
