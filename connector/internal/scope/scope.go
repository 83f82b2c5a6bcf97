package scope

import (
	"context"
	"regexp"
	"slices"
	"sync"

	"cdcd/connector/config"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format"
)

// Scope implements [mark.Scope] for a configuration.
type Scope struct {
	cfg      *config.Config
	outboxes sync.Map // the results of isOutbox
	topics   versionCache[string]
	traits   versionCache[mark.Traits]
	encoder  func() (*format.Encoder, error) // for topic names
	analyzer func() (*compare.Analyzer, error)
}

// New returns the scope of a connector.
func New(cfg *config.Config) *Scope {
	return &Scope{
		cfg: cfg, encoder: sync.OnceValues(func() (*format.Encoder, error) { return newEncoder(cfg.Format) }),
		analyzer: sync.OnceValues(func() (*compare.Analyzer, error) { return compare.NewAnalyzer(context.Background(), cfg) }), //nolint:forbidigo // it opens no connection
	}
}

// Outputs implements [mark.Scope].
func (s *Scope) Outputs(t *schema.Table, reason mark.Reason) (outputs []mark.Output) {
	if !routing.PublishesRows(s.cfg.Filter, t.ID) || (isHelper(t.ID) && !s.cfg.Filter.Lineage().IsOrdinary(t.ID)) {
		return nil
	}
	if reason == mark.Removed && s.cfg.Filter.OutlivesRows(t.ID) {
		return nil
	}
	onlyRows := reason == mark.Removed || reason == mark.Cascade || reason == mark.Values // a published event stays valid if its row changes
	if s.cfg.Filter.HasChangeTopic(t.ID) && (!onlyRows || !s.isOutbox(t.ID)) {
		outputs = append(outputs, mark.Output{Table: t.ID})
	}
	for _, c := range s.cfg.Format.Contracts {
		if publish.SourceOf(c, t.ID) != nil && (!onlyRows || !c.Stream) {
			outputs = append(outputs, mark.Output{Table: t.ID, Contract: c.Topic})
		}
	}
	return outputs
}

// ListAppending returns the outputs in which a row of the initial snapshot does not replace the record of
// its streamed insert.
func (s *Scope) ListAppending(t *schema.Table) (outputs []mark.Output) {
	encoder, err := s.encoder()
	isKeyed := err == nil && encoder.Keyed(t) && !s.isOutbox(t.ID)
	for _, o := range s.Outputs(t, mark.Skipped) {
		appends := !isKeyed && !slices.Contains(s.cfg.Format.Skip, event.Create)
		if o.Contract != "" { // it ignores skipped.operations
			appends = slices.ContainsFunc(s.cfg.Format.Contracts, func(c *contract.Contract) bool { return c.Topic == o.Contract && c.Stream && c.Backfill })
		}
		if appends {
			outputs = append(outputs, o)
		}
	}
	return outputs
}

// MaxTableName is the length to which online schema changes truncate the names of their tables.
const MaxTableName = 64

var (
	helperName    = regexp.MustCompile(`^_.+_(gho|ghc|ghk|del|new|old)$`)
	truncatedName = regexp.MustCompile(`^_.+_(ne?|ol?)?$`)
)

// isHelper reports whether a table is named like those of gh-ost and pt-online-schema-change. A name
// that has lost its whole suffix cannot be recognized.
func isHelper(id schema.ID) bool {
	return helperName.MatchString(id.Name) || (len(id.Name) == MaxTableName && truncatedName.MatchString(id.Name))
}
