package detect

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/internal/pipeline"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
)

// Withholder implements [pipeline.Withholder] for cdcd.table.failure.handling.mode=mark. It is not safe for
// concurrent use.
type Withholder struct {
	o          *Observer
	inSnapshot bool
	logged     map[schema.ID]string // the last cause of each table
}

// NewWithholder returns nil unless the configuration lets tables be withheld. inSnapshot is true for the
// rows of an initial or blocking snapshot.
func (o *Observer) NewWithholder(inSnapshot bool) pipeline.Withholder {
	if !o.session.Connector.MarksFailedTables {
		return nil
	}
	return Withholder{o, inSnapshot, map[schema.ID]string{}}
}

// CreateKeylessTopics precedes a snapshot. A table without a key then has its topic even if it is empty.
func (o *Observer) CreateKeylessTopics(ctx context.Context, tables []*schema.Table) error {
	w := Withholder{o: o, inSnapshot: true}
	for _, t := range tables {
		if o.session.Connector.MarksFailedTables && w.isKeyless(t) {
			if _, err := w.admit(ctx, t); err != nil {
				return err
			}
		}
	}
	return nil
}

// mayWithhold reports whether a repair can publish the rows of a table later. It cannot restore the events of an
// outbox or of a stream contract.
func (w Withholder) mayWithhold(t *schema.Table) bool {
	return !w.o.session.Connector.Filter.HasContract(t.ID) && slices.Contains(w.o.marks.Outputs(t.ID, mark.Values), mark.Output{Table: t.ID})
}

func (w Withholder) isKeyless(t *schema.Table) bool {
	if f := &w.o.session.Connector.Format; len(f.Transforms) == 0 {
		return !w.o.session.Encoder.Keyed(t) && f.Naming.KeyField == ""
	}
	key := w.o.keys.describe(t, mark.Output{Table: t.ID})
	return key.Topic != "" && key.Keys == ""
}

// findHiddenKey returns a column of the default record key that the column list excludes, or "". It ignores
// transforms that replace the key, because a tombstone keeps the original one.
func (w Withholder) findHiddenKey(t *schema.Table) string {
	cfg := w.o.session.Connector
	if custom := cfg.Format.KeyColumns; custom != nil && len(custom(t)) > 0 {
		return ""
	}
	for _, i := range t.Key {
		if name := t.Columns[i].Name; !cfg.Filter.Column(t.ID, name) {
			return name
		}
	}
	return ""
}

func (w Withholder) admit(ctx context.Context, t *schema.Table) (r mark.Rejection, _ error) {
	topic := w.o.marks.ChangeTopic(t)
	if w.o.watch == nil || topic == "" || !w.mayWithhold(t) {
		return r, nil
	}
	return w.o.watch.Admit(ctx, mark.TopicRequest{Topic: topic, Keyless: w.isKeyless(t), InSnapshot: w.inSnapshot})
}

// CheckTopic implements [pipeline.Withholder].
func (w Withholder) CheckTopic(ctx context.Context, t *schema.Table) (*pipeline.Withheld, error) {
	if column := w.findHiddenKey(t); column != "" && w.mayWithhold(t) {
		return w.withhold(t, mark.Skipped, fmt.Errorf("its record key would reveal the hidden column %s; choose the key with message.key.columns", column)), nil
	}
	switch r, err := w.admit(ctx, t); {
	case r.CollidesWith != "":
		return w.withhold(t, mark.Skipped, fmt.Errorf("its topic collides with %s in Kafka; rename the table, or route it with a RegexRouter", r.CollidesWith)), nil
	case r.Compacted:
		return w.withhold(t, mark.Skipped, errors.New("it has no key, and its topic is compacted; add a primary key, or set message.key.columns")), nil
	case r.AwaitsKey:
		return w.withhold(t, mark.Incomplete, errors.New("it has no key yet; add a primary key, or take a blocking snapshot to publish it without one")), nil
	default:
		return nil, err
	}
}

// CheckError implements [pipeline.Withholder].
func (w Withholder) CheckError(t *schema.Table, err error) *pipeline.Withheld {
	if !problem.Of(err).Naming || !w.mayWithhold(t) {
		delete(w.logged, t.ID)
		return nil
	}
	return w.withhold(t, mark.Skipped, problem.WithoutLocation(err))
}

func (w Withholder) withhold(t *schema.Table, reason mark.Reason, cause error) *pipeline.Withheld {
	if w.logged[t.ID] != cause.Error() {
		w.logged[t.ID] = cause.Error()
		w.o.cfg.Logger.Warn("withholding the rows of a table; the other tables continue", zap.Stringer("table", t.ID), zap.Error(cause))
	}
	return &pipeline.Withheld{
		Cause: mark.Cause{Reason: reason, Outputs: []mark.Output{{Table: t.ID}}}, Text: frozen.Withheld + cause.Error(),
		Reads: w.o.cfg.WithheldReads,
	}
}
