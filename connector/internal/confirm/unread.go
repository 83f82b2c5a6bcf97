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
	before          event.Position
	subjects        []schema.ID // tables and databases
	complete        bool        // it changes no other table
	triggerDatabase string      // the database of the trigger that it drops
}

func (s statement) changes(id schema.ID) bool {
	return !s.complete || slices.Contains(s.subjects, id) || slices.Contains(s.subjects, schema.ID{Database: id.Database})
}

func (s statement) size() int { return 512 + 2*len(s.Statement) }

// dropThrough removes the statements up to and including the transaction group that begins at a position.
func (u *unreadDDL) dropThrough(at event.Position, group string) {
	if !Precedes(at, u.until) {
		*u = unreadDDL{until: at}
	}
	for len(u.statements) > 0 && (u.statements[0].Group == group || !Precedes(at, u.statements[0].before)) {
		u.bytes -= u.statements[0].size()
		u.statements = u.statements[1:]
	}
}

// hasUnread reports whether a statement after a position matches, apart from the transaction except. It
// also returns true if a permanent error prevents the search. The position must not move backwards.
func (c *Checker) hasUnread(ctx context.Context, srv *source.Server, since event.Position, except string, match func(statement) bool) (bool, error) {
	u, full := &c.unread, false
	u.dropThrough(since, except)
	if slices.ContainsFunc(u.statements, match) {
		return true, nil
	}
	end, err := c.surveyLater(ctx, srv, u.until, func(g *binlog.Group) (found bool) {
		if !full && u.bytes > maxUnreadBytes {
			u.until, full = g.Before, true
		}
		for _, d := range g.DDL {
			s, ok := c.parseStatement(d)
			if !ok || d.Group == except {
				continue
			}
			s.before, found = g.Before, found || match(s)
			if !full {
				u.statements, u.bytes = append(u.statements, s), u.bytes+s.size()
			}
		}
		return found
	})
	if !full {
		u.until = end
	}
	if errors.Is(err, errFound) {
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
	description := schema.Describe(d, c.Tracker.Flavor())
	return slices.ContainsFunc(kinds, func(kind string) bool { return strings.HasPrefix(description, kind) })
}

// Precedes reports whether a is known to lie before b.
func Precedes(a, b event.Position) bool {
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
