package cascade

import (
	"slices"
	"strings"

	"cdcd/schema"
)

// edge is a foreign key with its table.
type edge struct {
	schema.ForeignKey
	child schema.ID
}

// graph holds the foreign keys that refer to each parent.
type graph map[schema.ID][]*edge

// findChanged returns the tables that may change if a row that the given keys refer to is deleted, or
// gets other values in the referenced columns.
func (g graph) findChanged(deleted bool, keys ...*edge) (tables []schema.ID) {
	type step struct {
		*edge
		deleted bool
	}
	seen := map[step]bool{}
	var visit func(step)
	visit = func(s step) {
		action := s.OnUpdate
		if s.deleted {
			action = s.OnDelete
		}
		if action == "" || seen[s] {
			return
		}
		if seen[s] = true; !slices.Contains(tables, s.child) {
			tables = append(tables, s.child)
		}
		for _, next := range g[s.child] {
			if deletes := s.deleted && action == "CASCADE"; deletes || next.refersToAny(s.Columns) {
				visit(step{next, deletes})
			}
		}
	}
	for _, e := range keys {
		visit(step{e, deleted})
	}
	return tables
}

// findReachable returns the tables that any change of a parent may change.
func (g graph) findReachable(parent schema.ID) []schema.ID {
	return append(g.findChanged(true, g[parent]...), g.findChanged(false, g[parent]...)...)
}

func (e *edge) refersToAny(columns []string) bool {
	return len(e.Referenced) == 0 || slices.ContainsFunc(e.Referenced, func(name string) bool { return containsFold(columns, name) })
}

// findReferenced returns the indexes of the referenced columns, or nil if they are unknown. parent may be nil.
func (e *edge) findReferenced(parent *schema.Table) (columns []int) {
	if parent == nil {
		return nil
	}
	if len(e.Referenced) == 0 {
		return parent.Key
	}
	for _, name := range e.Referenced {
		columns = append(columns, parent.Column(name))
	}
	if slices.Contains(columns, -1) {
		return nil
	}
	return columns
}

func containsFold(names []string, name string) bool {
	return slices.ContainsFunc(names, func(n string) bool { return strings.EqualFold(n, name) })
}
