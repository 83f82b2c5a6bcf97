package confirm

import (
	"context"
	"errors"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/source"
)

// maxUnreadBytes limits the size of an unreadDDL.
const maxUnreadBytes = 16 << 20

// unreadDDL caches the statements ahead of the stream that may change a table or drop a trigger, so that
// a backlog is searched only once.
type unreadDDL struct {
	statements []statement
	bytes      int
	until      event.Position // the end of the last search
}

// statement is DDL with the objects that it changes.
type statement struct {
	schema.DDL
	subjects        []schema.ID // tables and databases
	complete        bool        // it changes no other table
	triggerDatabase string      // the database of the trigger that it drops
}

func (s statement) changes(id schema.ID) bool {
	return !s.complete || slices.Contains(s.subjects, id) || slices.Contains(s.subjects, schema.ID{Database: id.Database})
}

func (s statement) size() int { return 256 + 2*len(s.Statement) }

// dropThrough removes the statements up to and including a transaction that the stream has reached.
func (u *unreadDDL) dropThrough(group string) {
	n := 1 + slices.IndexFunc(u.statements, func(s statement) bool { return s.Group == group })
	for _, s := range u.statements[:n] {
		u.bytes -= s.size()
	}
	u.statements = slices.Delete(u.statements, 0, n)
}

// hasUnread reports whether a statement after a position matches, apart from the transaction except. It
// also returns true if a permanent error or the size limit prevents the search.
func (c *Checker) hasUnread(ctx context.Context, srv *source.Server, since event.Position, except string, match func(statement) bool) (bool, error) {
	u := &c.unread
	if !precedes(since, u.until) {
		*u = unreadDDL{until: since}
	}
	if u.bytes > maxUnreadBytes || slices.ContainsFunc(u.statements, match) {
		return true, nil
	}
	end, err := c.surveyLater(ctx, srv, u.until, func(g *binlog.Group) (found bool) {
		for _, d := range g.DDL {
			if s, ok := c.parseStatement(d); ok && d.Group != except {
				u.statements, u.bytes = append(u.statements, s), u.bytes+s.size()
				found = found || match(s)
			}
		}
		return found || u.bytes > maxUnreadBytes
	})
	if u.until = end; errors.Is(err, errFound) {
		return true, nil
	}
	return err != nil, c.dropPermanent(err)
}

// parseStatement returns false if d changes no table and drops no trigger.
func (c *Checker) parseStatement(d schema.DDL) (statement, bool) {
	s, flavor := statement{DDL: d, complete: true}, c.Tracker.Flavor()
	if !schema.TouchesAny(d, flavor) {
		s.triggerDatabase = c.Tracker.Stored(schema.EffectsOf(d, flavor).DropsTrigger).Database
		return s, s.triggerDatabase != ""
	}
	s.subjects, s.complete = c.Tracker.Subjects(d)
	return s, !c.isKind(d, "ALTER DATABASE")
}

// isKind reports whether d is of one of the given kinds, such as "ALTER TABLE".
func (c *Checker) isKind(d schema.DDL, kinds ...string) bool {
	description := schema.Describe(d, c.Binlog.Flavor.Dialect())
	return slices.ContainsFunc(kinds, func(kind string) bool { return strings.HasPrefix(description, kind) })
}

// precedes reports whether a is known to lie before b.
func precedes(a, b event.Position) bool {
	if a.File != "" && b.File != "" {
		return a.Server == b.Server && binlog.ComparePlaces(a.File, a.Offset, b.File, b.Offset) < 0
	}
	if a.GTIDs == nil || b.GTIDs == nil { // a position in another server's archive has only GTIDs
		return false
	}
	cover, err := binlog.NewCover(a)
	if err != nil {
		return false
	}
	passed, err := cover.PassedBy(b)
	return passed && err == nil
}
