package pipeline

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/sink/format"
)

// tell runs items through a pipeline that counts transactions.
func tell(t *testing.T, items []event.Item, from event.State, count bool) *pipelinetest.Transcript {
	t.Helper()
	j, err := format.NewEncoder(format.Config{TopicPrefix: "p", Connector: "mysql"})
	if err != nil {
		t.Fatal(err)
	}
	s := &pipelinetest.Transcript{}
	p := testConfig(&pipelinetest.Scripted{Items: items}, s, pipelinetest.Blocks{}, 1<<20)
	p.State, p.EventIDs = from, true
	if count {
		p.Transactions = j.Transactions("transaction")
	}
	if err := runToEnd(t.Context(), p); !errors.Is(err, io.EOF) {
		t.Fatal(err)
	}
	return s
}

func TestCounted_CountsWhatPasses(t *testing.T) {
	s := tell(t, pipelinetest.TwoTables(0, 5), event.State{}, true)
	want := []string{
		`p.transaction {"id":"g:1"} {"status":"BEGIN","id":"g:1","event_count":null,"data_collections":null,"ts_ms":0} cdcd.gtid=g:1 cdcd.seq=0`,
		`p.transaction {"id":"g:1"} {"status":"END","id":"g:1","event_count":0,"data_collections":[],"ts_ms":500} cdcd.gtid=g:1 cdcd.seq=0`,
		`p.transaction {"id":"g:2"} {"status":"BEGIN","id":"g:2","event_count":null,"data_collections":null,"ts_ms":1000} cdcd.gtid=g:2 cdcd.seq=0`,
		`one key {"event":"1.0","transaction":{"id":"g:2","total_order":1,"data_collection_order":1},"op":"c"} cdcd.gtid=g:2 cdcd.seq=0`,
		`two key {"event":"2.0","transaction":{"id":"g:2","total_order":2,"data_collection_order":1},"op":"c"} cdcd.gtid=g:2 cdcd.seq=1`,
		`two key {"event":"3.0","transaction":{"id":"g:2","total_order":3,"data_collection_order":2},"op":"c"} cdcd.gtid=g:2 cdcd.seq=2`,
		`two key {"event":"3.1","transaction":{"id":"g:2","total_order":4,"data_collection_order":3},"op":"c"} cdcd.gtid=g:2 cdcd.seq=2`,
		`one key {"event":"4.0","transaction":{"id":"g:2","total_order":5,"data_collection_order":2},"op":"c"} cdcd.gtid=g:2 cdcd.seq=3`,
		`one key {"event":"5.0","transaction":{"id":"g:2","total_order":6,"data_collection_order":3},"op":"c"} cdcd.gtid=g:2 cdcd.seq=4`,
		`one key  cdcd.gtid=g:2 cdcd.seq=4`,
		`p.transaction {"id":"g:2"} {"status":"END","id":"g:2","event_count":6,"data_collections":[{"data_collection":"d.two","event_count":3},{"data_collection":"d.one","event_count":3}],"ts_ms":1500} cdcd.gtid=g:2 cdcd.seq=5`,
	}
	stripped := unsplit(s.Records)
	for i := range max(len(want), len(stripped)) {
		if i >= len(want) || i >= len(stripped) || want[i] != stripped[i] {
			t.Fatalf("record %d of %d: got\n%s\nwant\n%s", i, len(stripped), stripped[min(i, len(stripped)-1)], want[min(i, len(want)-1)])
		}
	}
}

// A run that goes on from any state, between transactions or inside of one that was
// divided, writes what is missing and nothing else: BEGIN, END, and the counts that
// go on where they stood.
func TestCounted_GoesOnAnywhere(t *testing.T) {
	items := pipelinetest.TwoTables(2, 20, 0, 3)
	whole := tell(t, items, event.State{}, true)
	inside := 0
	for i, s := range whole.States {
		from := items
		if s.Position.File != "" {
			from = itemsAfter(items, s.Position)
		}
		if s.Split != nil {
			inside++
		}
		rest := tell(t, from, s, true)
		want := unsplit(whole.Records[whole.Had[i]:])
		if got := unsplit(rest.Records); !slices.Equal(got, want) {
			t.Fatalf("from %+v with %+v: %d records, want %d:\n%s\nwant\n%s", s, s.Split, len(got), len(want), strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	if inside < 3 || inside == len(whole.States) {
		t.Fatalf("%d places inside of a transaction, of %d", inside, len(whole.States))
	}
}

// unsplit takes the part out of the ids: where a transaction is divided depends on
// how the chunks fell.
func unsplit(records []string) []string {
	out := slices.Clone(records)
	for i := range out {
		out[i], _, _ = strings.Cut(out[i], " cdcd.split=")
	}
	return out
}

// A transaction of which a part was written without metadata gets none to its end.
func TestCounted_TurnedOnInsideOfATransaction(t *testing.T) {
	items := pipelinetest.TwoTables(20, 1)
	plain := tell(t, items, event.State{}, false)
	at := slices.IndexFunc(plain.States, func(s event.State) bool { return s.Split != nil && s.Split.Events > 1 })
	rest := tell(t, items, plain.States[at], true)
	for _, r := range rest.Records {
		if strings.Contains(r, "cdcd.gtid=g:1") && !strings.Contains(r, `"transaction":null`) && strings.Contains(r, "event") {
			t.Fatal(r)
		}
	}
	if last := rest.Records[len(rest.Records)-1]; !strings.Contains(last, `"END","id":"g:2"`) {
		t.Fatal(last)
	}
}

// Debezium knows no transaction of an XA branch, and names one without a GTID by
// the place of its BEGIN.
func TestCounted_BranchesAndNames(t *testing.T) {
	items := pipelinetest.TwoTables(1, 1)
	items[0] = event.Begin{Txn: items[0].(event.Begin).Txn, Branch: true}
	txn := &event.Txn{File: "binlog.7", Pos: 100}
	items[3] = event.Begin{Txn: txn, Pos: 177}
	items[4].(*event.Rows).Meta.Txn = txn
	s := tell(t, items, event.State{}, true)
	if len(s.Records) != 4 || !strings.Contains(s.Records[0], `"transaction":null`) ||
		!strings.Contains(s.Records[1], `{"id":"file=binlog.7,pos=177"} `) || !strings.Contains(s.Records[1], "cdcd.gtid=binlog.7:100") {
		t.Fatal(strings.Join(s.Records, "\n"))
	}
}

// A place after BEGIN and before the first row is none to divide at: the state
// could not say that BEGIN is durable.
func TestNumbering_NoOfferBehindANote(t *testing.T) {
	s := &pipelinetest.Transcript{}
	begin := task{metadata: &beginRecord{txn: event.Txn{GTID: "g:1"}}}
	(&numbering{}).offerSplit(s, &chunk{tasks: []task{begin}}, nil)
	if len(s.States) != 0 {
		t.Fatalf("offered %+v", s.States)
	}
	(&numbering{}).offerSplit(s, &chunk{tasks: []task{begin, {rows: &event.Rows{}}}}, nil)
	if len(s.States) != 1 {
		t.Fatal("not offered behind rows")
	}
}
