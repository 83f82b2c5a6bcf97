package confirm

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// ambiguity is a fact that the result of a statement depends on, and that the binlog omits.
type ambiguity struct {
	reason string
	// differs reports whether the server's table contradicts the tracker's assumption.
	differs func(server, tracked *schema.Table) bool
	// keywords are those with which a later ALTER TABLE can change the result of differs.
	keywords []string
	// suspected means that the statement gives cause for a warning unless the server confirms it.
	suspected bool
	// earlier means that a difference comes from an earlier statement, so rows may have been misread.
	earlier bool
	// routine means that no statement is known to be ambiguous. A difference is then only reported,
	// because later unlogged DDL may be its cause.
	routine bool
}

// modeNoEngineSubstitution is a bit of sql_mode. Source: MySQL sql/system_variables.h.
const modeNoEngineSubstitution = 1 << 30

// ChangedTables compares the definitions that an ambiguous statement has just produced with the
// server. It replaces a wrong definition, and warns if later DDL prevents that. It returns an error
// only if a retry may help.
func (c *Checker) ChangedTables(ctx context.Context, d schema.DDL, before event.Position, changes []schema.Change) error {
	for _, ch := range changes {
		if ch.Kind == schema.DatabaseChanged && ch.MayUseOldCharset && !slices.Contains(c.alteredDatabases, ch.ID.Database) {
			c.alteredDatabases = append(c.alteredDatabases, ch.ID.Database)
		}
		if ch.Kind == schema.Truncated {
			continue
		}
		if err := c.confirmChange(ctx, d, before, ch); err != nil {
			return err
		}
	}
	return nil
}

// confirmChange checks the ambiguities of a statement, and those that earlier ones have left open.
func (c *Checker) confirmChange(ctx context.Context, d schema.DDL, before event.Position, ch schema.Change) (err error) {
	previous := cmp.Or(ch.Previous, ch.ID)
	open := c.open[previous]
	delete(c.open, previous)
	if ch.Table == nil || ch.Table.Dropped || !ch.Table.IsTable() {
		return nil
	}
	for _, a := range c.listAmbiguities(d, ch) {
		if i := slices.IndexFunc(open, func(o ambiguity) bool { return o.reason == a.reason }); i >= 0 {
			open[i].suspected, open[i].routine = a.suspected, open[i].routine && a.routine
		} else {
			open = append(open, a)
		}
	}
	if len(open) > 0 && ch.Table == c.Tracker.Table(ch.ID) { // a swap also has intermediate names
		open, err = c.confirmTable(ctx, d, before, ch.Table, open)
	}
	if len(open) > 0 {
		if c.open == nil {
			c.open = map[schema.ID][]ambiguity{}
		}
		c.open[ch.ID] = open
	}
	return err
}

// listAmbiguities includes those that d may have hidden from the check of an earlier statement, because a
// restart empties c.open.
func (c *Checker) listAmbiguities(d schema.DDL, ch schema.Change) (list []ambiguity) {
	t, renamed := ch.Table, ch.Kind == schema.Renamed
	rechecks := func(keywords ...string) bool {
		return c.Binlog.Flavor == event.MariaDB && ch.Kind != schema.Created && c.Binlog.Capture(ch.ID) && c.hides(d, keywords...)
	}
	if ch.MayKeepUnique || (!t.PrimaryKey && rechecks("PRIMARY")) {
		list = append(list, ambiguity{
			reason:  "DROP CONSTRAINT may have dropped a foreign key instead of a unique key",
			differs: hasMoreUnique, keywords: []string{"UNIQUE", "KEY", "SERIAL", "DROP"},
			suspected: ch.MayKeepUnique && !t.PrimaryKey, earlier: !ch.MayKeepUnique, routine: !ch.MayKeepUnique && !renamed,
		})
	}
	if !c.Binlog.Capture(ch.ID) {
		return list
	}
	if d.MayUseTemporary { // package binlog warns if the session later drops such a table
		list = append(list, ambiguity{
			reason:  "the statement may refer to a temporary table that was created before cdcd started reading",
			differs: recordsDiffer, keywords: []string{"ALTER", "INDEX"},
		})
	}
	substitutes := d.SQLMode&modeNoEngineSubstitution == 0 && containsAny(d, "ENGINE")
	if t.Engine != "" && (substitutes || renamed) {
		builtIn := slices.Contains([]string{"MyISAM", "MRG_MyISAM", "MEMORY", "CSV"}, t.Engine) || (t.Engine == "Aria" && c.Binlog.Flavor == event.MariaDB)
		list = append(list, ambiguity{
			reason:  "the server may have substituted the storage engine",
			differs: enginesDiffer, keywords: []string{"ENGINE"}, suspected: substitutes && !builtIn, earlier: !substitutes,
		})
	}
	keywords := []string{"CHARSET", "CHARACTER", "CHAR", "COLLATE", "MODIFY", "CHANGE", "DROP", "RENAME"}
	if ch.MayUseOldCharset || rechecks(keywords...) {
		list = append(list, ambiguity{
			reason:  "a session keeps the old character set of its database after ALTER DATABASE",
			differs: charsetsDiffer, keywords: keywords, earlier: !ch.MayUseOldCharset, routine: !ch.MayUseOldCharset && !renamed,
			suspected: ch.MayUseOldCharset && slices.Contains(c.alteredDatabases, ch.ID.Database),
		})
	}
	return list
}

// confirmTable replaces t with the server's definition if that resolves an ambiguity differently. It
// returns the ambiguities to check again at the table's next statement.
func (c *Checker) confirmTable(ctx context.Context, d schema.DDL, before event.Position, t *schema.Table, list []ambiguity) (open []ambiguity, _ error) {
	loaded, locked := c.NewTracker(), false
	srv, err := source.Dial(ctx, c.Source)
	if err == nil {
		defer func() { _ = srv.Quit() }()
		limited, cancel := context.WithTimeout(ctx, optionalTimeout) // later DDL may hold a metadata lock
		err = schema.LoadTable(limited, srv, loaded, t.ID)
		locked = limited.Err() != nil
		cancel()
	}
	if err != nil && !source.IsNoSuchTable(err) {
		switch i := slices.IndexFunc(list, func(a ambiguity) bool { return !a.routine }); {
		case ctx.Err() != nil, i >= 0 && !c.IsPermanent(err) && !locked && c.Binlog.Capture(t.ID):
			return nil, err
		case i >= 0:
			c.warnUnconfirmed(t.ID, d, list[i].reason, err)
		default:
			c.Logger.Info("cannot compare an altered table with the server", zap.Stringer("table", t.ID), zap.Error(err))
		}
		return list, nil
	}
	return c.resolveAmbiguities(ctx, srv, d, before, t, loaded.Table(t.ID), list)
}

// resolveAmbiguities completes confirmTable. current is the server's definition, or nil if the table is gone.
func (c *Checker) resolveAmbiguities(ctx context.Context, srv *source.Server, d schema.DDL, before event.Position, t, current *schema.Table, list []ambiguity) (
	open []ambiguity, err error,
) {
	for _, a := range list {
		differs := current != nil && a.differs(current, t)
		changed, hidden := current == nil, current == nil
		if differs || (a.suspected && !hidden) {
			hidden, err = c.hasUnread(ctx, srv, before, d.Group, func(s statement) bool {
				changed = changed || s.changes(t.ID)
				return s.changes(t.ID) && c.hides(s.DDL, a.keywords...)
			})
			if err != nil {
				return nil, err
			}
		}
		switch {
		case differs && !changed && !hidden && !a.routine:
			replaceDefinition(t, current)
			c.Logger.Warn("replaced the result of an ambiguous statement with the server's definition of the table",
				zap.Stringer("table", t.ID), zap.String("position", d.Group), zap.String("reason", a.reason), zap.Bool("needs_repair", a.earlier))
			if a.earlier {
				c.Marks.Add(mark.Of(mark.Values, t.ID).At(d.Group), "rows were published with a wrong definition after an ambiguous statement")
			}
			return nil, nil
		case differs && (!hidden || !changed), a.suspected && hidden:
			c.warnUnconfirmed(t.ID, d, a.reason, nil)
		}
		a.suspected, a.earlier = false, true
		if differs || hidden {
			open = append(open, a)
		}
	}
	return open, nil
}

// hides reports whether a statement replaces or renames its table, or alters it with one of the keywords.
func (c *Checker) hides(d schema.DDL, keywords ...string) bool {
	return !c.isKind(d, "ALTER TABLE", "CREATE INDEX", "DROP INDEX") || len(c.Tracker.Renames(d)) > 0 || containsAny(d, keywords...)
}

// containsAny also matches the words in names and literals.
func containsAny(d schema.DDL, keywords ...string) bool {
	words := strings.FieldsFunc(strings.ToUpper(d.Statement), func(r rune) bool { return (r < 'A' || r > 'Z') && r != '_' })
	return slices.ContainsFunc(words, func(word string) bool { return slices.Contains(keywords, word) })
}

// replaceDefinition overwrites t, which no other goroutine has yet. It keeps the columns that agree with the
// server's, because the server does not print declared types such as BOOL.
func replaceDefinition(t, server *schema.Table) {
	for i, c := range server.Columns {
		j := t.Column(c.Name)
		if j < 0 || c.Nullable != t.Columns[j].Nullable || !sameCharset(c, t.Columns[j]) {
			continue
		}
		printed, declared := schema.Table{Columns: server.Columns[i : i+1]}, schema.Table{Columns: t.Columns[j : j+1]}
		if printed.Difference(&declared) == "" {
			server.Columns[i] = t.Columns[j]
		}
	}
	server.Version = t.Version
	*t = *server
}

func (c *Checker) warnUnconfirmed(id schema.ID, d schema.DDL, reason string, err error) {
	c.Marks.Warn(c.Logger, mark.Of(mark.Values, id).At(d.Group), "cannot confirm the result of an ambiguous statement, so the table's records may be wrong; run cdcd verify",
		zap.Stringer("table", id), zap.String("position", d.Group), zap.String("reason", reason), zap.Error(err))
}

// recordsDiffer ignores another key only if the server has merely reordered the unique indexes.
func recordsDiffer(a, b *schema.Table) bool {
	return a.Difference(b) != "" || charsetsDiffer(a, b) || (!slices.Equal(a.Key, b.Key) && hasMoreUnique(a, b))
}

func enginesDiffer(a, b *schema.Table) bool { return !strings.EqualFold(a.Engine, b.Engine) }

// charsetsDiffer compares the default character sets, and those of the columns with the same name.
func charsetsDiffer(a, b *schema.Table) bool {
	return !sameCharset(schema.Column{Charset: a.Charset}, schema.Column{Charset: b.Charset}) || slices.ContainsFunc(a.Columns, func(x schema.Column) bool {
		i := b.Column(x.Name)
		return i >= 0 && !sameCharset(x, b.Columns[i])
	})
}

func hasMoreUnique(a, b *schema.Table) bool { return countUnique(a) > countUnique(b) }

func countUnique(t *schema.Table) (n int) {
	for _, ix := range t.Indexes {
		if ix.Unique {
			n++
		}
	}
	return n
}
