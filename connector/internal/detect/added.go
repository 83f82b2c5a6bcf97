package detect

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
	"cdcd/source"
)

const returnedCause = "an earlier configuration wrote to the topic, which lacks the changes since then"

func changeTopics(ids []schema.ID) (outputs []mark.Output) {
	for _, id := range ids {
		outputs = append(outputs, mark.Output{Table: id})
	}
	return outputs
}

// AddTables marks the added or moved tables whose topics have old records. A snapshot cannot repair
// those, because it publishes no deletes.
func (s *Start) AddTables(ctx context.Context, ids []schema.ID) error {
	if len(ids) == 0 {
		return nil
	}
	history, err := s.observer.cfg.LoadHistory(ctx, s.State.Schema)
	if err != nil {
		return err
	}
	returned := s.Recorder.SelectPublished(ctx, history, s.Tracker, ids)
	used, err := s.filterUsed(ctx, changeTopics(ids))
	s.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: append(changeTopics(returned), used...)}, returnedCause)
	isOwn := func(o mark.Output) bool { return slices.Contains(returned, o.Table) }
	s.marks.Distrust(slices.DeleteFunc(used, isOwn))
	return cmp.Or(err, s.observer.distrustRerouted(ctx, slices.DeleteFunc(changeTopics(ids), isOwn), s.Tracker.Table))
}

// markReturnedDropped is like AddTables for the dropped tables that a new initial snapshot includes. The
// mark of the new position covers only the others.
func (s *Start) markReturnedDropped(ctx context.Context) error {
	if !s.Snapshots || len(s.Dropped) == 0 {
		return nil
	}
	history, err := publish.DecodeHistory(s.PreviousContracts)
	if err == nil && history[0].Text != s.connector.ContractText {
		err = s.EditContracts(ctx, history)
	}
	if err != nil {
		return err
	}
	previous, err := config.ParseLists(s.CompleteRecord(s.Recorder.Decode(s.PreviousLists)).Lists)
	if known := err == nil; !known {
		return nil
	}
	named, omitted := routing.SelectAdded(s.connector, previous.Table, slices.Collect(maps.Keys(s.Dropped)))
	used, err := s.filterUsed(ctx, changeTopics(slices.Concat(named, omitted)))
	s.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: used}, returnedCause)
	s.marks.Distrust(used)
	return err
}

// EditContracts is like AddTables for the contracts that the last run lacked, or read from
// another table.
func (s *Start) EditContracts(ctx context.Context, history publish.History) error {
	var added, returned []mark.Output
	for _, c := range s.connector.Format.Contracts {
		var outputs []mark.Output
		for _, t := range s.Tracker.Tables() {
			if publish.SourceOf(c, t.ID) != nil {
				outputs = append(outputs, mark.Output{Table: t.ID, Contract: c.Topic})
			}
		}
		for id := range s.Dropped {
			if outputs == nil && publish.SourceOf(c, id) != nil { // the topic keeps its rows
				outputs = []mark.Output{{Table: id, Contract: c.Topic}}
			}
		}
		if published, continues := history.Published(c); !published {
			added = append(added, outputs...)
		} else if !continues {
			returned = append(returned, outputs...)
		}
	}
	used, err := s.filterUsed(ctx, added)
	s.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: append(returned, used...)}, returnedCause)
	s.marks.Distrust(used)
	return err
}

func (s *Start) filterUsed(ctx context.Context, outputs []mark.Output) ([]mark.Output, error) {
	return s.observer.filterUsed(ctx, outputs, s.Tracker.Table, time.Time{})
}

// EditCapture records that an edit may have added a table, whose foreign keys are not stored.
func (s *Start) EditCapture() { note.CascadeHorizon.Delete(s.marks) }

// EditUnknown marks all outputs, because an edit may have added or moved any table.
func (s *Start) EditUnknown() {
	const cause = "the table lists or topic names have changed, and cannot be compared with the previous ones without cluster.secret"
	s.marks.Put(mark.After(s.State, mark.Output{}, mark.Skipped, cause))
}

// LoseConfig leaves all outputs unverified, because the start cannot determine whether an edit has added or moved tables.
func (s *Start) LoseConfig() {
	const cause = "cluster.secret has changed, so the table lists or topic names cannot be compared with the previous ones"
	s.marks.Put(mark.After(s.State, mark.Output{}, mark.Unverified, cause))
}

// SkipSnapshot marks the change topics that lack the existing rows of their tables.
func (s *Start) SkipSnapshot(ctx context.Context, ids []schema.ID, cause string) {
	s.marks.Add(mark.Cause{Reason: mark.Incomplete, Outputs: changeTopics(omitEmpty(ctx, s.connector.Source(), ids))}, cause)
}

// emptyCheckTimeout limits how long omitEmpty delays a start.
const emptyCheckTimeout = 3 * time.Second

// omitEmpty returns the tables that may have rows. A table is often captured before its first row.
func omitEmpty(ctx context.Context, login source.Config, ids []schema.ID) []schema.ID {
	ctx, cancel := context.WithTimeout(ctx, emptyCheckTimeout)
	defer cancel()
	srv, err := source.Dial(ctx, login)
	if err != nil {
		return ids
	}
	defer func() { _ = srv.Close() }()
	return slices.DeleteFunc(slices.Clone(ids), func(id schema.ID) bool {
		rows, err := srv.Query(ctx, "SELECT 1 FROM "+schema.QuoteName(id.Database)+"."+schema.QuoteName(id.Name)+" LIMIT 1")
		return err == nil && len(rows) == 0
	})
}
