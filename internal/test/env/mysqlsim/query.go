package mysqlsim

import (
	"iter"
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// query evaluates a query. A locking query reads the latest rows instead of a view.
func (s *Session) query(q syntax.Query, locking bool) (union result) {
	for i, block := range q {
		switch r := s.selectRows(block, locking); {
		case i == 0:
			union = r
		case len(r.columns) != len(union.columns):
			sqlerr.Raise(mysql.ER_WRONG_NUMBER_OF_COLUMNS_IN_SELECT)
		default:
			union.rows = append(union.rows, r.rows...)
		}
	}
	return union
}

func (s *Session) selectRows(n *syntax.Select, locking bool) (r result) {
	t, input := s.openSource(n, locking)
	sc := scope{session: s, table: n.Alias, columns: input.columns, partial: isSystemDatabase(n.Table.Database), aggregate: &aggregate{}}
	items := sc.expandStars(n.Items)
	outputs := make([]evaluator, len(items))
	r.columns = make([]string, len(items))
	for i, item := range items {
		r.columns[i], outputs[i] = item.Name, sc.compile(item.Expr)
	}
	matches, compare := sc.compileCondition(n.Where), sc.compileOrder(n.Order, items)
	if n.Limit == 0 {
		return r
	}
	source := slices.Values(input.rows)
	if t != nil {
		source = s.scan(t, n, sc, locking)
	}
	var rows []catalog.Row
	ordered := t != nil && !sc.aggregate.used && t.isKeyOrder(n.Order, items)
	for row := range source {
		if ordered && len(rows)-n.Offset == n.Limit {
			break
		}
		if matches(row) {
			rows = append(rows, row)
		}
	}
	if sc.aggregate.used {
		sc.aggregate.rows, rows = rows, []catalog.Row{make(catalog.Row, len(sc.columns))}
	}
	if !ordered {
		slices.SortStableFunc(rows, compare)
	}
	r.rows = applyLimit(rows, n.Filter)
	values := make(catalog.Row, 0, len(r.rows)*len(outputs))
	for i, row := range r.rows {
		for _, output := range outputs {
			values = append(values, output(row))
		}
		r.rows[i] = values[i*len(outputs):]
	}
	return r
}

// isKeyOrder reports whether a scan returns rows in the requested order.
func (t *table) isKeyOrder(order []syntax.Order, items []syntax.Assignment) bool {
	return len(order) <= len(t.Key) && slices.EqualFunc(order, t.Key[:len(order)], func(o syntax.Order, column int) bool {
		e := resolveItem(o.Expr, items)
		return !o.Descending && e.Kind == syntax.Column && t.Column(e.Name) == column
	})
}

// openSource returns a stored table and its columns, or the columns and rows of any other source.
func (s *Session) openSource(n *syntax.Select, locking bool) (*table, result) {
	switch {
	case n.Derived != nil:
		return nil, s.query(n.Derived, locking)
	case n.Table.Table == "":
		return nil, result{rows: []catalog.Row{{}}}
	case isSystemDatabase(n.Table.Database):
		return nil, s.systemTable(n)
	}
	mode := lockRead
	if n.ForUpdate {
		mode = lockWrite
	}
	t := s.openTable(n.Table, mode, forTransaction)
	if n.Index != "" && t.Index(n.Index) < 0 {
		sqlerr.Raise(mysql.ER_KEY_DOES_NOT_EXITS, n.Index, n.Alias)
	}
	return t, result{columns: t.ColumnNames()}
}

func (s *Session) scan(t *table, n *syntax.Select, sc scope, locking bool) iter.Seq[catalog.Row] {
	if n.Where != nil && n.Where.Kind == syntax.Literal && !n.Where.Value.IsTrue() {
		return slices.Values([]catalog.Row{}) // the optimizer does not call InnoDB
	}
	if locking || n.ForUpdate {
		s.lockMatching(t, sc, n.Where)
		return t.rows(readView{allCommits, s.txn})
	}
	view := s.readView()
	if max(t.built, t.indexBuilt[n.Index]) > view.commit {
		sqlerr.Raise(mysql.ER_TABLE_DEF_CHANGED)
	}
	return t.rows(view)
}

func applyLimit[T any](items []T, f syntax.Filter) []T {
	items = items[min(f.Offset, len(items)):]
	return items[:min(f.Limit, len(items))]
}

// explain returns one row per query block, with the number of matching rows as its estimate.
func (s *Session) explain(q syntax.Query) result {
	r := newResult(catalog.Choose(s.server.dialect,
		"id select_type table partitions type possible_keys key key_len ref rows filtered Extra",
		"id select_type table type possible_keys key key_len ref rows Extra"))
	for i, n := range q {
		t, input := s.openSource(n, false)
		if t == nil {
			panic(sqlerr.Unsupported("EXPLAIN without a stored table"))
		}
		matches, count := scope{session: s, table: n.Alias, columns: input.columns}.compileCondition(n.Where), 0
		for row := range t.rows(readView{commit: uncommitted}) {
			if matches(row) {
				count++
			}
		}
		row := make(catalog.Row, len(r.columns))
		copy(row, catalog.NewRow(i+1, nil, n.Alias))
		row[slices.Index(r.columns, "rows")] = catalog.Int(max(count, 1))
		r.rows = append(r.rows, row)
	}
	return r
}
