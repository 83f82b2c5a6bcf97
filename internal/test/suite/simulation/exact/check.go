package exact

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Topic has the expected and the actual content of a topic.
type Topic struct {
	Want *Expectation
	Got  [][]Record // by partition
}

// Difference is a deviation of a topic from the binlog.
type Difference struct {
	Kind, Detail string
}

// Check returns the first difference, or nil.
func Check(topics ...Topic) *Difference {
	commits := map[int]int64{} // the Kafka transaction of each source transaction
	for _, t := range topics {
		for p, want := range t.Want.listPartitions(t.findViews()) {
			if d := t.Want.compare(t.Got[p], want, commits); d != nil {
				d.Detail = fmt.Sprintf("%s-%d, %s", t.Want.Topic, p, d.Detail)
				return d
			}
		}
	}
	var previous int64
	for _, transaction := range slices.Sorted(maps.Keys(commits)) {
		if commits[transaction] < previous {
			return &Difference{"commit order", fmt.Sprintf("transaction %d was committed before its predecessor", transaction)}
		}
		previous = commits[transaction]
	}
	return nil
}

// findViews returns for each id the transaction at which the stream takes over from the snapshot. That
// can differ among rows, because a snapshot resumes in a new view.
func (t Topic) findViews() map[int64]int {
	h, views := t.Want.history, map[int64]int{}
	for _, e := range slices.Backward(t.Want.records) {
		isRecord := func(r Record) bool { return r.Op == e.Op && r.Before == e.Before && r.After == e.After }
		if h.MinView <= e.transaction && e.transaction < h.MaxView && e.Op != tombstone && slices.ContainsFunc(t.Got[e.partition], isRecord) {
			views[e.id] = e.transaction
		} else if _, ok := views[e.id]; !ok {
			views[e.id] = h.MaxView
		}
	}
	return views
}

// listPartitions returns the content of each partition: the snapshot rows by id, and then all later changes.
func (x *Expectation) listPartitions(views map[int64]int) [][]*expected {
	last := map[int64]*expected{}
	var streamed []*expected
	for i := range x.records {
		switch e := &x.records[i]; {
		case e.transaction < views[e.id]:
			last[e.id] = e
		case e.transaction < views[e.otherID]: // the snapshot has the other half of the key change
			half := *e
			half.OtherKey = ""
			streamed = append(streamed, &half)
		default:
			streamed = append(streamed, e)
		}
	}
	partitions := make([][]*expected, x.Partitions)
	for _, id := range slices.Sorted(maps.Keys(last)) {
		if e := last[id]; e.state != "" {
			partitions[e.partition] = append(partitions[e.partition], &expected{Event: Event{Op: "r", Key: e.Key, After: e.state}, transaction: views[id]})
		}
	}
	for _, e := range streamed {
		partitions[e.partition] = append(partitions[e.partition], e)
	}
	return partitions
}

// compare checks one partition, and adds its transactions to commits.
func (x *Expectation) compare(got []Record, want []*expected, commits map[int]int64) *Difference {
	if x.Parallel {
		got = sortSnapshot(got)
	}
	for i, e := range want {
		differ := func(kind string, got, want any) *Difference {
			return &Difference{kind, fmt.Sprintf("record %d: got %v, want %v", i, got, want)}
		}
		switch commit, seen := commits[e.transaction]; {
		case i == len(got):
			return differ(wrongRecord, "none", e.Event)
		case got[i].Event != e.Event:
			return differ(wrongRecord, got[i].Event, e.Event)
		case !x.acceptsSource(e, got[i].Source):
			return differ("wrong source", got[i].Source, e.sources)
		case e.Op == "r":
		case seen && got[i].Commit != commit:
			return differ("split transaction", got[i].Commit, commit)
		default:
			commits[e.transaction] = got[i].Commit
		}
	}
	if len(got) > len(want) {
		return &Difference{wrongRecord, fmt.Sprintf("record %d: got %v, want none", len(want), got[len(want)].Event)}
	}
	return nil
}

// sortSnapshot returns a copy in which the leading snapshot rows are sorted by key.
func sortSnapshot(records []Record) []Record {
	records = slices.Clone(records)
	n := 0
	for n < len(records) && records[n].Op == "r" {
		n++
	}
	slices.SortStableFunc(records[:n], func(a, b Record) int { return cmp.Compare(a.Key, b.Key) })
	return records
}

// wrongRecord is the kind of a lost, repeated, misplaced or altered record.
const wrongRecord = "wrong record"

func (x *Expectation) acceptsSource(e *expected, s Source) bool {
	switch {
	case x.Contract || e.Op == tombstone:
		return s == Source{}
	case e.Op != "r":
		return slices.Contains(e.sources, s)
	}
	isView := func(l Log) bool {
		view, ok := l.boundaries[s.Position]
		return ok && x.history.MinView <= view && view <= e.transaction
	}
	markers := []string{"first", "first_in_data_collection", "true", "last_in_data_collection", "last"}
	return s.table() == x.Table && s.ServerID == 0 && s.GTID == "" && s.Row == 0 && slices.Contains(markers, s.Snapshot) && slices.ContainsFunc(x.history.Logs, isView)
}
