package unlogged

import (
	"encoding/json"
	"maps"
	"regexp"
	"strings"

	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/routing"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// shadow holds the changes since an online schema change created its copy of a table. It is stored as
// a note, because the copying may outlast the session.
type shadow struct {
	Version   schema.Version `json:"version"` // the definition that the changes led to
	Origins   origins        `json:"origins"`
	Restricts bool           `json:"restricts,omitempty"` // see [schema.RestrictsRows]
	Relaxes   bool           `json:"relaxes,omitempty"`   // a constraint was dropped, or not copied
}

const shadowPrefix = "shadow/"

func shadowNote(id schema.ID) string { return shadowPrefix + id.String() }

// DescribeCopy reports whether some session has seen the creation of a copy, and whether that copy may
// lack a constraint of its original.
func DescribeCopy(marks *mark.Recorder, id schema.ID) (seen, relaxes bool) {
	var c shadow
	seen = json.Unmarshal([]byte(marks.Note(shadowNote(id))), &c) == nil
	return seen, c.Relaxes
}

// hasForeignKey does not match CREATE TABLE ... LIKE, which omits them.
var hasForeignKey = regexp.MustCompile(`(?i)\bREFERENCES\b`)

// loadShadow returns false unless the note describes the table before the statement.
func (s *statement) loadShadow(id schema.ID) (c shadow, ok bool) {
	note, t := s.cfg.Marks.Note(shadowNote(id)), s.before[id]
	ok = note != "" && t != nil && json.Unmarshal([]byte(note), &c) == nil && c.Version == t.Version
	return c, ok
}

func (s *statement) storeShadow(id schema.ID, c shadow) {
	if t := s.cfg.Tracker.Table(id); t != nil {
		c.Version = t.Version
		note, _ := json.Marshal(c) // cannot fail for these types
		s.cfg.Marks.SetNote(shadowNote(id), string(note))
	}
}

func (s *statement) beginShadow(id schema.ID) {
	isOriginal := func(t schema.ID) bool {
		return confirm.IsShadowName(id, t) && routing.PublishesRows(s.cfg.Connector.Filter, t)
	}
	if strings.HasPrefix(id.Name, "_") && s.cfg.Tracker.Holds(id.Database, isOriginal) {
		s.storeShadow(id, shadow{Origins: origins{}, Relaxes: !hasForeignKey.MatchString(s.ddl.Statement)})
	}
}

func (s *statement) alterShadow(id schema.ID) {
	c, ok := s.loadShadow(id)
	if !ok {
		return
	}
	earlier := maps.Clone(c.Origins)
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
		c = shadow{Origins: origins{}}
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
	s.addValues("an online schema change", r.To, a, nil)
	if c.Restricts || a != nil && a.mayHaveDuplicates() {
		s.addRows(schema.UnloggedChange{Table: r.To, Operation: alterIgnore, Removes: true})
	}
}
