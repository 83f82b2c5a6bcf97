package detect

import (
	"cmp"
	"context"
	"math"
	"slices"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide/edit"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// EditHiding marks the outputs whose columns the last start hid differently. It must precede the update
// of the lists and contracts. The note is durable no earlier than the marks, so a crash only repeats them.
func (s *Start) EditHiding(ctx context.Context) error {
	rules := note.HidingRules.Get(s.marks)
	change, err := edit.Find(ctx, s.connector, s.Recorder.Key, rules)
	if err != nil {
		return err
	}
	if change != nil {
		affected, err := s.selectAffected(ctx, change)
		if err != nil {
			return err
		}
		if len(affected) > 0 {
			s.observer.cfg.Logger.Warn("an edit has changed which values are hidden, but the existing records keep theirs; repair the marked topics", advice.TableFields(affected)...)
		}
		byKeyChange := map[bool][]mark.Output{} // a snapshot does not replace the records of the old keys
		for _, o := range affected {
			t := s.Tracker.Table(o.Table)
			changed := o.Contract == "" && t != nil && change.ChangesKeyMask(t)
			byKeyChange[changed] = append(byKeyChange[changed], o)
		}
		for changed, outputs := range byKeyChange {
			s.marks.Add(mark.Cause{Reason: mark.Values, Outputs: outputs, Rekeys: changed}, frozen.HidingEdit)
		}
	}
	note.HidingRules.Set(s.marks, edit.Encode(s.connector, s.Recorder.Key, rules))
	return nil
}

// selectAffected omits the outputs that the same edit adds. It includes those that hold events, which get
// the warning but no mark.
func (s *Start) selectAffected(ctx context.Context, change *edit.Edit) (affected []mark.Output, _ error) {
	tracker := s.Tracker
	history, err := publish.DecodeHistory(cmp.Or(s.PreviousContracts, tracker.Contracts()))
	if err != nil {
		return nil, err
	}
	lists, _ := config.ParseLists(s.Recorder.Decode(cmp.Or(s.PreviousLists, tracker.Lists())).Lists) // nil if they are unknown
	stored, err := s.observer.cfg.LoadHistory(ctx, math.MaxInt64)                                    // deletes no version
	if err != nil {
		return nil, err
	}
	versions := map[schema.ID][]*schema.Table{}
	for _, t := range stored {
		versions[t.ID] = append(versions[t.ID], t)
	}
	contracts := map[string]*contract.Contract{}
	for _, c := range s.connector.Format.Contracts {
		contracts[c.Topic] = c
	}
	for _, t := range s.listTables() {
		for _, o := range s.marks.Outputs(t.ID, mark.Skipped) {
			c, published := contracts[o.Contract], lists == nil || lists.Table(t.ID)
			if c != nil {
				published, _ = history.Published(c)
			}
			if published && change.Affects(t, c, versions[t.ID]...) {
				affected = append(affected, o)
			}
		}
	}
	slices.SortFunc(affected, mark.Output.Compare)
	return affected, nil
}
