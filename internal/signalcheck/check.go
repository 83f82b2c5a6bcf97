package signalcheck

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/layout"
	"cdcd/connector/signal"
	"cdcd/internal/base/panics"
	"cdcd/schema"
)

// Check returns an error unless the signal's filters and surrogate key use only columns that the
// connector publishes. tables are the connector's current definitions. The work ends with ctx.
//
// The caller must replace the signal's data with the result, which names exactly the checked tables.
// The original patterns could match a table that is created before the signal arrives.
func Check(ctx context.Context, cfg config.Config, tables []*schema.Table, a signal.Execute) (data string, err error) {
	// The configuration's regular expressions panic if they time out.
	if panicked := panics.Catch(func() { data, err = check(ctx, cfg, tables, a) }); panicked != nil {
		return "", panicked
	}
	return data, err
}

func check(ctx context.Context, cfg config.Config, tables []*schema.Table, a signal.Execute) (data string, err error) {
	c := checker{cfg: cfg, action: a, filters: make([]filter, len(a.Conditions))}
	for i, condition := range a.Conditions {
		if c.filters[i], err = parseFilter(condition.Filter, a.Blocking); err != nil {
			return "", fmt.Errorf("filter %d %w", i+1, err)
		}
	}
	if c.describer, err = layout.New(ctx, cfg.Format); err != nil {
		return "", err
	}
	tables = slices.DeleteFunc(slices.Clone(tables), func(t *schema.Table) bool {
		return !t.IsTable() || (t.Dropped && t.Unread == "") || !cfg.Filter.Table(t.ID)
	})
	groups, err := matchTables(ctx, a.Collections, tables)
	if err != nil {
		return "", err
	}
	for _, t := range slices.Concat(groups...) {
		if err := c.checkTable(ctx, t); err != nil {
			return "", err
		}
	}
	return pinTables(a, groups)
}

// matchTables groups the matching tables by their first pattern. It rejects a pattern without a
// match, because the table that it is meant for cannot be checked.
func matchTables(ctx context.Context, patterns []signal.Collection, tables []*schema.Table) (groups [][]*schema.Table, err error) {
	matched := map[*schema.Table]bool{}
	for i, pattern := range patterns {
		var group []*schema.Table
		used := false
		for _, t := range tables {
			ok, err := matches(ctx, pattern, t)
			if err != nil {
				return nil, err
			}
			used = used || ok
			if ok && !matched[t] {
				group, matched[t] = append(group, t), true
			}
		}
		if !used {
			return nil, fmt.Errorf("table pattern %d matches no captured table; patterns must match all of database.table", i+1)
		}
		if len(group) > 0 {
			groups = append(groups, group)
		}
	}
	return groups, nil
}

// pinTables returns the data of a with a case-sensitive pattern for each group of tables. A pattern
// for each table would change the order of the snapshots.
func pinTables(a signal.Execute, groups [][]*schema.Table) (string, error) {
	var patterns []string
	for _, group := range groups {
		names := make([]string, len(group))
		for i, t := range group {
			names[i] = regexp.QuoteMeta(t.ID.String())
		}
		slices.Sort(names) // the compiler merges the common prefixes of adjacent names
		patterns = append(patterns, "(?-i:"+strings.Join(names, "|")+")")
	}
	var conditions []map[string]string
	for _, c := range a.Conditions {
		conditions = append(conditions, map[string]string{"data-collection": c.Text, "filter": c.Filter})
	}
	fields := map[string]any{"data-collections": patterns, "additional-conditions": conditions, "surrogate-key": a.Surrogate}
	if a.Blocking {
		fields["type"] = "blocking"
	}
	data, _ := json.Marshal(fields) // cannot fail for strings
	if _, err := signal.Parse("", "execute-snapshot", string(data)); err != nil {
		return "", errors.New("the table patterns match too many tables to list them; send several signals")
	}
	return string(data), nil
}

func matches(ctx context.Context, pattern signal.Collection, t *schema.Table) (bool, error) {
	if ctx.Err() == nil {
		if ok, err := pattern.TryMatch(t.ID.String()); err == nil {
			return ok, nil
		}
	}
	return false, errors.New("the table patterns take too long to check; use plain table names, or simpler patterns")
}

type checker struct {
	cfg       config.Config
	action    signal.Execute
	filters   []filter // parsed from action.Conditions
	describer *layout.Describer
}

// checkTable checks the surrogate key and the first filter that applies to t.
func (c *checker) checkTable(ctx context.Context, t *schema.Table) error {
	var references []reference
	for i, condition := range c.action.Conditions {
		ok, err := matches(ctx, condition.Collection, t)
		if err != nil {
			return err
		}
		if !ok {
			continue
		}
		if c.action.Blocking && c.filters[i].from != t.ID {
			return fmt.Errorf("filter %d applies to %s, but selects from another table", i+1, t.ID)
		}
		references = c.filters[i].references
		break
	}
	if c.action.Surrogate != "" {
		references = append(slices.Clip(references), reference{column: c.action.Surrogate})
	}
	if len(references) == 0 {
		return nil
	}
	if t.Dropped {
		return fmt.Errorf("the definition of %s is unknown, so the signal's columns cannot be checked", t.ID)
	}
	published, err := c.describer.Published(&c.cfg, t)
	for _, r := range references {
		if err = cmp.Or(err, ctx.Err()); err != nil {
			break
		}
		err = r.check(t, published)
	}
	return err
}

// check returns an error unless r is a published column of t, or a string that names no other column.
func (r reference) check(t *schema.Table, published layout.Published) error {
	i := t.Column(r.column)
	switch {
	case i < 0 && r.mayBeString && !strings.EqualFold(r.column, "_rowid"): // the server's alias for an integer key
		return nil
	case i < 0, r.table != "" && r.table != t.ID.Name, r.database != "" && r.database != t.ID.Database:
		return fmt.Errorf("the signal uses a name that is not a column of %s; check its spelling, and put string values in single quotes", t.ID) // it may be a value without quotes
	// A snapshot's progress also counts the rows that an output omits, so a filter could test their
	// values. Their key is allowed, because selecting a range of keys is the usual purpose of a filter.
	case !slices.Contains(published.EveryRow, i) && (!slices.Contains(published.Unchanged, i) || !slices.Contains(t.Key, i)):
		return fmt.Errorf("the connector does not publish column %s.%s unchanged for every row, so a signal that uses it could reveal hidden data", t.ID, t.Columns[i].Name)
	}
	return nil
}
