package unlogged

import (
	"maps"
	"regexp"
	"strings"

	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// hasForeignKey does not match CREATE TABLE ... LIKE, which omits them.
var hasForeignKey = regexp.MustCompile(`(?i)\bREFERENCES\b`)

// loadShadow returns false unless the note describes the table before the statement.
func (s *statement) loadShadow(id schema.ID) (note.Copy, bool) {
	c, exists := note.Shadow.Of(id).Lookup(s.cfg.Marks)
	t := s.before[id]
	return c, exists && t != nil && c.Version == t.Version
}

func (s *statement) storeShadow(id schema.ID, c note.Copy) {
	if t := s.cfg.Tracker.Table(id); t != nil {
		c.Version = t.Version
		note.Shadow.Of(id).Set(s.cfg.Marks, c)
	}
}

func (s *statement) beginShadow(id schema.ID) {
	isOriginal := func(t schema.ID) bool {
		return confirm.IsShadowName(id, t) && routing.PublishesRows(s.cfg.Connector.Filter, t)
	}
	if strings.HasPrefix(id.Name, "_") && s.cfg.Tracker.Holds(id.Database, isOriginal) {
		s.storeShadow(id, note.Copy{Origins: origins{}, Relaxes: !hasForeignKey.MatchString(s.ddl.Statement)})
	}
}

func (s *statement) alterShadow(id schema.ID) {
	c, ok := s.loadShadow(id)
	if !ok {
		return
	}
	earlier := origins(maps.Clone(c.Origins))
	for name, o := range s.origins {
		first := earlier.of(o.Name)
		c.Origins[name] = schema.ColumnOrigin{Name: first.Name, Redefined: first.Redefined || o.Redefined}
	}
	_, dropped := schema.ForeignKeys(s.ddl, s.cfg.Tracker.Flavor())
	c.Relaxes = c.Relaxes || len(dropped) > 0
	c.Restricts = c.Restricts || schema.RestrictsRows(s.ddl, s.cfg.Tracker.Flavor())
	s.storeShadow(id, c)
}

// checkSwap handles the last step of gh-ost and pt-online-schema-change. Both copy with INSERT IGNORE.
func (s *statement) checkSwap(r schema.Rename) {
	c, known := s.loadShadow(r.From)
	if !known {
		c = note.Copy{Origins: origins{}}
	}
	a := s.newAlteration(s.before[r.To], s.cfg.Tracker.Table(r.To))
	if a != nil {
		a.strict, a.origins = false, c.Origins
		for i, column := range a.after.Columns {
			switch j := a.findSource(i); {
			case j >= 0 && a.before.Columns[j].Generated && !column.Generated: // gh-ost does not copy generated columns
				a.origins[column.Name] = schema.ColumnOrigin{Redefined: true}
			case !known:
				a.origins[column.Name] = schema.ColumnOrigin{Name: column.Name, Redefined: true}
			}
		}
	}
	s.addValues(onlineChange, r.To, a, nil)
	if c.Restricts || (a != nil && a.mayHaveDuplicates()) {
		s.addRows(schema.UnloggedChange{Table: r.To, Operation: alterIgnore, Removes: true})
	}
}
