package confirm

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"go.uber.org/zap"

	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// evidence is what one name reveals about a RENAME TABLE statement.
type evidence uint8

const (
	noEvidence evidence = iota
	applied             // the statement changed the base table of this name
	skipped             // it did not
	unexpected          // the server's table fits neither case
)

// renamedName holds the definitions that one name of a RENAME TABLE statement refers to. A nil
// definition means that there is no table.
type renamedName struct {
	id            schema.ID
	before, after *schema.Table // as tracked, if the statement renames base tables
	// earlier is the table that an earlier rename moved from or to this name. That rename may have
	// applied to a temporary table too.
	earlier  *schema.Table
	unknown  bool // before is nil, but there may be a table
	leaves   bool // the table gets an untracked name, so the tracker will not report it as earlier
	evidence evidence
}

// Rename reports whether d is a RENAME TABLE of temporary tables. In row format, MariaDB logs that
// statement exactly like one of base tables, and does not log CREATE TEMPORARY TABLE. Rename sets d.Doubt
// if the server's tables contradict the statement in another way, or if nothing confirms a statement
// after which rows could be misread.
func (c *Checker) Rename(ctx context.Context, d *schema.DDL, before event.Position) (temporary bool, err error) {
	if c.Binlog.Flavor != event.MariaDB || d.Doubt != "" {
		return false, nil
	}
	names := c.simulateRename(*d)
	// An uncaptured table may be captured later, but must not make a captured one unknown.
	anyCaptured := slices.ContainsFunc(names, func(n *renamedName) bool { return c.Binlog.Capture(n.id) })
	risky := selectNames(names, func(n *renamedName) bool { return n.isRisky() && (c.Binlog.Capture(n.id) || !anyCaptured) })
	if isOnlineSchemaChange(names) {
		risky = nil
	}
	if len(risky) == 0 && !slices.ContainsFunc(names, func(n *renamedName) bool { return n.changes() && c.Binlog.Capture(n.id) }) {
		return false, nil
	}
	logsNames, err := c.collectEvidence(ctx, d.Group, before, names, len(risky) > 0)
	if err := c.dropPermanent(err); err != nil {
		return false, err
	}
	switch {
	case isTemporary(names):
		c.Logger.Info("ignoring a RENAME TABLE of temporary tables", zap.Stringer("table", names[0].id), zap.String("position", d.Group))
		return true, nil
	case slices.ContainsFunc(names, (*renamedName).contradicts):
		d.Doubt = "the server's tables differ from the result of the statement, which may have renamed temporary tables"
	case !logsNames && slices.ContainsFunc(risky, func(n *renamedName) bool { return !n.shares(names, applied) }):
		d.Doubt = "cannot determine whether the statement renamed temporary tables, because the tables have changed since or are unreadable"
	}
	return false, nil
}

// simulateRename returns the names in a RENAME TABLE statement, or nil for other statements.
func (c *Checker) simulateRename(d schema.DDL) (names []*renamedName) {
	e := schema.EffectsOf(d, schema.FlavorMariaDB)
	if !e.Renames {
		return nil
	}
	byID, unread := map[schema.ID]*renamedName{}, c.Tracker.Unread()
	lookup := func(id schema.ID) *renamedName {
		if id = c.Tracker.Stored(id); byID[id] == nil {
			t := c.Tracker.Table(id)
			byID[id] = &renamedName{id: id, before: t, after: t, earlier: c.Tracker.LastRenamed(id), unknown: unread[id] != ""}
			names = append(names, byID[id])
		}
		return byID[id]
	}
	for i := range e.Tables {
		from, to := lookup(e.Tables[i]), lookup(e.To[i])
		if from.after != nil { // otherwise the tracker moves no definition
			from.after, to.after, from.leaves = nil, from.after, !c.Tracker.Tracks(to.id)
		}
	}
	return names
}

// collectEvidence sets the evidence of each name from the server's table or, if there is later DDL on it,
// from the first such statement. For a risky statement, it also reports whether the later rows have
// column names, which reveal a wrong definition. After an error, the names have no evidence.
func (c *Checker) collectEvidence(ctx context.Context, group string, before event.Position, names []*renamedName, risky bool) (logsNames bool, err error) {
	defer func() {
		for i := 0; err != nil && i < len(names); i++ {
			names[i].evidence = noEvidence
		}
	}()
	srv, err := source.Dial(ctx, c.Source)
	if err != nil {
		return false, err
	}
	defer func() { _ = srv.Close() }()
	var info source.ServerInfo
	if err := source.InspectVariables(ctx, srv, &info); err != nil {
		return false, err
	}
	if err := c.compareWithServer(ctx, srv, names); err != nil {
		return false, err
	}
	if risky && info.RowMetadata == "FULL" { // the setting may be newer than the unread rows
		if logsNames, err = c.logsNames(ctx, srv, before); err != nil {
			return false, err
		}
	}
	required := selectNames(names, func(n *renamedName) bool { return n.contradicts() || (risky && !logsNames && n.changes()) })
	if len(required) == 0 {
		return logsNames, nil
	}
	c.Logger.Info("searching the binlog for later DDL on a renamed table", zap.Stringer("table", required[0].id), zap.String("position", group))
	later, complete, err := c.findLaterDDL(ctx, srv, before, group, listIDs(names), listIDs(required))
	for _, n := range names {
		switch {
		case later[n.id] != nil:
			n.evidence = n.judgeExistence(c.Tracker.Presumes(*later[n.id], n.id))
		case !complete:
			n.evidence = noEvidence
		}
	}
	return logsNames, err
}

// compareWithServer sets the evidence of the readable names as if there were no later DDL.
func (c *Checker) compareWithServer(ctx context.Context, srv *source.Server, names []*renamedName) error {
	loaded, unchanged := c.NewTracker(), true
	for _, n := range names {
		switch err := schema.LoadTable(ctx, srv, loaded, n.id); {
		case err == nil, source.IsNoSuchTable(err):
			n.evidence = n.judgeTable(loaded.Table(n.id))
			unchanged = unchanged && readsAs(loaded.Table(n.id), n.before)
		case !c.IsPermanent(err):
			return err
		}
	}
	for _, n := range names {
		// A table that is only missing has no rows to misread. It was probably dropped later.
		if !unchanged && n.contradicts() && loaded.Table(n.id) == nil {
			n.evidence = noEvidence
		}
	}
	return nil
}

func (n *renamedName) changes() bool { return !readsAs(n.before, n.after) }

// isRisky reports whether rows could be misread without an error if the statement is applied wrongly.
func (n *renamedName) isRisky() bool {
	if n.after == nil {
		return n.leaves
	}
	other := cmp.Or(n.before, n.earlier)
	return n.unknown || (!readsAs(other, n.after) && isConfusable(other, n.after))
}

// contradicts reports whether the name would have a wrong definition after the statement.
func (n *renamedName) contradicts() bool {
	return n.after != nil && (n.evidence == skipped || n.evidence == unexpected)
}

// judgeTable returns the evidence from the table that the name has after the statement.
func (n *renamedName) judgeTable(t *schema.Table) evidence {
	switch {
	case readsAs(t, n.after):
		if !n.changes() || (n.earlier != nil && (t == nil || (n.before == nil && readsAs(t, n.earlier)))) {
			return noEvidence
		}
		return applied
	case readsAs(t, n.before):
		return skipped
	case !sameColumnNames(t, n.after):
		return unexpected
	}
	return noEvidence // the server changes some types silently
}

// judgeExistence returns the evidence from whether the name has a table after the statement.
func (n *renamedName) judgeExistence(exists, proven bool) evidence {
	switch {
	case !proven, (n.before == nil) == (n.after == nil):
		return noEvidence
	case exists != (n.after != nil):
		return skipped
	case n.earlier != nil, n.unknown:
		return noEvidence
	}
	return applied
}

// shares reports whether a name with the given evidence gains or loses one of the same tables as n. A
// statement can rename base and temporary tables, so other evidence does not apply to n.
func (n *renamedName) shares(names []*renamedName, e evidence) bool {
	uses := func(t *schema.Table) bool { return t != nil && (t == n.before || t == n.after) }
	return slices.ContainsFunc(names, func(o *renamedName) bool { return o.evidence == e && (uses(o.before) || uses(o.after)) })
}

// isTemporary reports whether the evidence shows that no base table was renamed.
func isTemporary(names []*renamedName) bool {
	return slices.ContainsFunc(names, (*renamedName).contradicts) &&
		!slices.ContainsFunc(names, func(n *renamedName) bool {
			return n.evidence == applied || n.evidence == unexpected || (n.changes() && !n.shares(names, skipped))
		})
}

// isOnlineSchemaChange reports whether the statement is the final swap of gh-ost or
// pt-online-schema-change, which use no temporary tables.
func isOnlineSchemaChange(names []*renamedName) bool {
	if len(names) != 3 {
		return false
	}
	table, shadow := names[0], names[2] // RENAME TABLE table TO old, shadow TO table
	return shadow.before != nil && table.after == shadow.before && IsShadowName(shadow.id, table.id)
}

// IsShadowName reports whether gh-ost or pt-online-schema-change names its copy of a table like shadow.
func IsShadowName(shadow, table schema.ID) bool {
	name, base := strings.TrimLeft(shadow.Name, "_"), strings.TrimLeft(table.Name, "_")
	if len(shadow.Name) == scope.MaxTableName && name != shadow.Name && shadow != table { // both tools truncate longer names
		stem, isGhost := strings.CutSuffix(name, "_gho")
		return (isGhost && strings.HasPrefix(base, stem)) || strings.HasPrefix(base+"_new", name)
	}
	return name != shadow.Name && (name == base+"_gho" || name == base+"_new")
}

func selectNames(names []*renamedName, keep func(*renamedName) bool) []*renamedName {
	return slices.DeleteFunc(slices.Clone(names), func(n *renamedName) bool { return !keep(n) })
}

func listIDs(names []*renamedName) (ids []schema.ID) {
	for _, n := range names {
		ids = append(ids, n.id)
	}
	return ids
}

// isConfusable reports whether rows of table a may pass the checks of the definition b, and get wrong
// names, values or keys.
func isConfusable(a, b *schema.Table) bool {
	if a == nil || b.RejectsRowsOf(a) {
		return false
	}
	return !slices.Equal(a.Key, b.Key) || !slices.EqualFunc(a.Columns, b.Columns, func(x, y schema.Column) bool {
		sameValues := x.Unsigned == y.Unsigned && (x.Type == y.Type || (x.Charset != "" && y.Charset != ""))
		keepsLabels := len(x.Members) <= len(y.Members) && slices.Equal(x.Members, y.Members[:len(x.Members)])
		return x.Name == y.Name && sameCharset(x, y) && sameValues && keepsLabels
	})
}

func readsAs(a, b *schema.Table) bool {
	return a == b || (a != nil && b != nil && a.ReadsAs(b) && slices.EqualFunc(a.Columns, b.Columns, sameCharset))
}

// sameCharset does not distinguish utf8mb3 from utf8mb4, because both are decoded alike.
func sameCharset(x, y schema.Column) bool {
	return x.Charset == "" || y.Charset == "" || x.Charset == y.Charset || (strings.HasPrefix(x.Charset, "utf8") && strings.HasPrefix(y.Charset, "utf8"))
}

func sameColumnNames(a, b *schema.Table) bool {
	return a != nil && b != nil && slices.EqualFunc(a.Columns, b.Columns, func(x, y schema.Column) bool { return strings.EqualFold(x.Name, y.Name) })
}
