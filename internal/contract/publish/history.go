package publish

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/contract"
)

// History holds values of cdcd.contracts, newest first. The first is that of the connector's last
// run. The others contain the last definitions of removed topics, which may still have consumers.
type History []Revision

// Revision is one value of cdcd.contracts.
type Revision struct {
	Text      string
	Contracts []*contract.Contract
}

// DecodeHistory is the inverse of [History.Encode]. "" stands for a last run without contracts.
func DecodeHistory(stored string) (History, error) {
	if stored == "" {
		return History{{}}, nil
	}
	var texts []string
	r, err := gzip.NewReader(base64.NewDecoder(base64.StdEncoding, strings.NewReader(stored)))
	if err == nil {
		err = json.NewDecoder(r).Decode(&texts)
	}
	h := make(History, max(1, len(texts)))
	for i, text := range texts {
		h[i].Text = text
		if text != "" && err == nil {
			h[i].Contracts, err = contract.Parse("stored contracts", []byte(text))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the contracts in the schema history: %w", err)
	}
	return h, nil
}

// Texts returns the text of each revision.
func (h History) Texts() (texts []string) {
	for _, r := range h {
		texts = append(texts, r.Text)
	}
	return texts
}

// Encode returns the stored form of h. It omits the oldest revisions to stay within maxBytes.
func (h History) Encode(maxBytes int) (string, error) {
	for texts := h.Texts(); len(texts) > 0; texts = texts[:len(texts)-1] {
		var packed bytes.Buffer
		w := gzip.NewWriter(&packed)
		if err := errors.Join(json.NewEncoder(w).Encode(texts), w.Close()); err != nil {
			return "", err
		}
		if stored := base64.StdEncoding.EncodeToString(packed.Bytes()); len(stored) <= maxBytes {
			return stored, nil
		}
	}
	return "", fmt.Errorf("the compressed contracts exceed %d bytes; move some to another connector", maxBytes)
}

// Edit returns the history after a start with next. It fails if next is incompatible with the last
// definition of any of its topics.
func (h History) Edit(text string, next []*contract.Contract) (History, error) {
	edited := History{{text, next}}
	var latest []*contract.Contract
	for _, r := range h {
		needed := false
		for _, c := range r.Contracts {
			if findContract(latest, c.Topic) == nil {
				latest, needed = append(latest, c), needed || findContract(next, c.Topic) == nil
			}
		}
		if needed {
			edited = append(edited, r)
		}
	}
	if err := contract.CheckEdit(latest, next); err != nil {
		return nil, problem.Errorf("contract.incompatible", "cdcd.contracts is incompatible with a contract that this connector has published: %w", err)
	}
	return edited, nil
}

// AddedBackfills returns the backfills that a start with next requests. pending lists the unfinished
// backfills of the last run.
func (h History) AddedBackfills(next []*contract.Contract, pending []event.Backfill, tracker *schema.Tracker) (added []event.Backfill) {
	tables := tracker.Tables()
	for _, c := range next {
		for _, s := range c.Sources {
			if !c.Backfill || !h.isNewSource(c.Topic, s, pending) {
				continue
			}
			names := s.Tables // without a definition, any of these may exist
			if i := slices.IndexFunc(tables, func(t *schema.Table) bool { return s.Matches(t.ID) }); i >= 0 {
				names = []schema.ID{tables[i].ID}
			}
			for _, id := range names {
				added = append(added, event.Backfill{Table: tracker.Stored(id), Contract: c.Topic})
			}
		}
	}
	return slices.DeleteFunc(added, func(b event.Backfill) bool { return slices.Contains(pending, b) })
}

// Published reports whether any run has written the topic of c, and whether c continues the last run. A
// contract that is no stream must read the same table for that.
func (h History) Published(c *contract.Contract) (published, continues bool) {
	if old := findContract(h[0].Contracts, c.Topic); old != nil {
		return true, c.Stream || slices.ContainsFunc(old.Sources[0].Tables, c.Sources[0].Matches)
	}
	return slices.ContainsFunc(h, func(r Revision) bool { return findContract(r.Contracts, c.Topic) != nil }), false
}

// ReadsNewTable reports whether c names a table that no contract of the last run has named.
func (h History) ReadsNewTable(c *contract.Contract) bool {
	isNew := func(id schema.ID) bool {
		return !slices.ContainsFunc(h[0].Contracts, func(old *contract.Contract) bool { return SourceOf(old, id) != nil })
	}
	return slices.ContainsFunc(c.Sources, func(s *contract.Source) bool { return slices.ContainsFunc(s.Tables, isNew) })
}

// isNewSource reports whether the last run lacked a source, did not backfill it, read it from another
// table, or was still backfilling a table that it no longer names.
func (h History) isNewSource(topic string, s *contract.Source, pending []event.Backfill) bool {
	c := findContract(h[0].Contracts, topic)
	old := findSource(c, func(o *contract.Source) bool { return o.Name == s.Name })
	return old == nil || !c.Backfill || !slices.ContainsFunc(old.Tables, s.Matches) ||
		slices.ContainsFunc(pending, func(b event.Backfill) bool { return b.Contract == topic && old.Matches(b.Table) && !s.Matches(b.Table) })
}
