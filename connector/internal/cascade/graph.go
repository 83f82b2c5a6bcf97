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

// walk visits the tables that may change if a row that the given keys refer to is deleted, or gets other
// values in the referenced columns. removes is false if their rows are updated. A table may be visited repeatedly.
func (g graph) walk(deleted bool, keys []*edge, visit func(child schema.ID, removes bool)) {
	type step struct {
		*edge
		deleted bool
	}
	seen := map[step]bool{}
	var follow func(step)
	follow = func(s step) {
		action := s.OnUpdate
		if s.deleted {
			action = s.OnDelete
		}
		if action == "" || seen[s] {
			return
		}
		seen[s] = true
		removes := s.deleted && action == "CASCADE"
		visit(s.child, removes)
		for _, next := range g[s.child] {
			if removes || next.refersToAny(s.Columns) {
				follow(step{next, removes})
			}
		}
	}
	for _, e := range keys {
		follow(step{e, deleted})
	}
}

// findReachable returns the tables that any change of a parent may change.
func (g graph) findReachable(parent schema.ID) (tables []schema.ID) {
	for _, deleted := range []bool{true, false} {
		g.walk(deleted, g[parent], func(child schema.ID, _ bool) { tables = append(tables, child) })
	}
	return tables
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
