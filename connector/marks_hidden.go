package connector

import (
	"cmp"
	"context"
	"math"
	"slices"

	"cdcd/connector/config"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide/edit"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// markHidden marks the outputs whose columns the last start hid differently. It must precede the update
// of the lists and contracts. The note is durable no earlier than the marks, so a crash only repeats them.
func (r *reconfiguration) markHidden(ctx context.Context) error {
	marks := r.out.marks
	rules := note.HidingRules.Get(marks)
	change, err := edit.Find(ctx, r.cfg, r.recorder.Key, rules)
	if err != nil {
		return err
	}
	if change != nil {
		affected, err := r.selectAffected(ctx, change)
		if err != nil {
			return err
		}
		if len(affected) > 0 {
			r.log.Warn("an edit has changed which values are hidden, but the existing records keep theirs; repair the marked topics", tableFields(affected)...)
		}
		byKeyChange := map[bool][]mark.Output{} // a snapshot does not replace the records of the old keys
		for _, o := range affected {
			t := r.at.tracker.Table(o.Table)
			changed := o.Contract == "" && t != nil && change.ChangesKeyMask(t)
			byKeyChange[changed] = append(byKeyChange[changed], o)
		}
		for changed, outputs := range byKeyChange {
			marks.Add(mark.Cause{Reason: mark.Values, Outputs: outputs, Rekeys: changed}, mark.HidingEdit)
		}
	}
	note.HidingRules.Set(marks, edit.Encode(r.cfg, r.recorder.Key, rules))
	return nil
}

// selectAffected omits the outputs that the same edit adds. It includes those that hold events, which get
// the warning but no mark.
func (r *reconfiguration) selectAffected(ctx context.Context, change *edit.Edit) (affected []mark.Output, _ error) {
	tracker := r.at.tracker
	history, err := publish.DecodeHistory(cmp.Or(r.at.previous.contracts, tracker.Contracts()))
	if err != nil {
		return nil, err
	}
	lists, _ := config.ParseLists(r.recorder.Decode(cmp.Or(r.at.previous.lists, tracker.Lists())).Lists) // nil if they are unknown
	stored, err := r.out.loadHistory(ctx, math.MaxInt64)                                                 // deletes no version
	if err != nil {
		return nil, err
	}
	versions := map[schema.ID][]*schema.Table{}
	for _, t := range stored {
		versions[t.ID] = append(versions[t.ID], t)
	}
	tables := tracker.Tables()
	for id := range tracker.Unread() {
		tables = append(tables, &schema.Table{ID: id})
	}
	contracts := map[string]*contract.Contract{}
	for _, c := range r.cfg.Format.Contracts {
		contracts[c.Topic] = c
	}
	for _, t := range tables {
		for _, o := range r.out.marks.Outputs(t.ID, mark.Skipped) {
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
