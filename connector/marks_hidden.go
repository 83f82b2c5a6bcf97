package connector

import (
	"cmp"
	"context"
	"slices"

	"cdcd/connector/config"
	"cdcd/internal/contract/publish"
	"cdcd/internal/hide/edit"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// markHidden marks the outputs whose columns the last start hid differently. It must precede the update
// of the lists and contracts. The note is durable no earlier than the marks, so a crash only repeats them.
func (r *reconfiguration) markHidden(ctx context.Context) error {
	marks := r.out.marks
	note := marks.Note(edit.NoteName)
	change, err := edit.Find(ctx, r.cfg, r.recorder.Key, note)
	if err != nil {
		return err
	}
	if change != nil {
		affected, err := r.selectAffected(change)
		if err != nil {
			return err
		}
		if len(affected) > 0 {
			r.log.Warn("an edit has changed which values are hidden, but the existing records keep theirs; repair the marked topics", tableFields(affected)...)
			marks.Add(mark.Cause{Reason: mark.Values, Outputs: affected}, mark.HidingEdit)
		}
	}
	marks.SetNote(edit.NoteName, edit.Encode(r.cfg, r.recorder.Key, note))
	return nil
}

// selectAffected omits the outputs that the same edit adds. It includes those that hold events, which get
// the warning but no mark.
func (r *reconfiguration) selectAffected(change *edit.Edit) (affected []mark.Output, _ error) {
	tracker := r.at.tracker
	history, err := publish.DecodeHistory(cmp.Or(r.at.previous.contracts, tracker.Contracts()))
	if err != nil {
		return nil, err
	}
	lists, _ := config.ParseLists(r.recorder.Decode(cmp.Or(r.at.previous.lists, tracker.Lists())).Lists) // nil if they are unknown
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
			if published && change.Affects(t, c) {
				affected = append(affected, o)
			}
		}
	}
	slices.SortFunc(affected, mark.Output.Compare)
	return affected, nil
}
