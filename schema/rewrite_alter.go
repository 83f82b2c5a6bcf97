package schema

import "strings"

// alterTable rewrites ALTER [ONLINE] [IGNORE] TABLE [IF EXISTS].
func (r *rewriter) alterTable(tokens []token) error {
	i := 1
	for i < len(tokens) && tokens[i].any("ONLINE", "OFFLINE", "IGNORE") {
		i++
	}
	i++ // TABLE
	if words(tokens[min(i, len(tokens)):], "IF", "EXISTS") {
		r.ifExists = true
		i += 2
	}
	name := nameLen(tokens[min(i, len(tokens)):])
	if name == 0 {
		return errSyntax
	}
	r.raw("ALTER TABLE")
	r.put(tokens[i : i+name]...)
	return r.specs(afterWait(tokens[i+name:]))
}

// afterWait passes over MariaDB's WAIT n and NOWAIT.
func afterWait(tokens []token) []token {
	switch {
	case len(tokens) > 1 && tokens[0].is("WAIT") && tokens[1].kind == tokenNumber:
		return tokens[2:]
	case words(tokens, "NOWAIT"):
		return tokens[1:]
	}
	return tokens
}

// onPartitions tells the changes of partitions, which stand last: none of them
// changes the shape, not even an exchange.
func onPartitions(tokens []token) bool {
	return len(tokens) > 1 && tokens[1].is("PARTITION") && tokens[0].any("ADD", "DROP", "TRUNCATE", "COALESCE", "REORGANIZE",
		"EXCHANGE", "ANALYZE", "CHECK", "OPTIMIZE", "REBUILD", "REPAIR", "DISCARD", "IMPORT")
}

// convertPartition reads CONVERT PARTITION p TO TABLE t, and CONVERT TABLE t TO
// PARTITION.
func (r *rewriter) convertPartition(tokens []token) (bool, error) {
	switch {
	case words(tokens, "CONVERT", "PARTITION") && len(tokens) > 5 && words(tokens[3:], "TO", "TABLE"):
		r.made = tableID(tokens[5:], "")
	case words(tokens, "CONVERT", "TABLE"):
		r.taken = tableID(tokens[2:], "")
	default:
		return false, nil
	}
	if r.made.IsDatabase() && r.taken.IsDatabase() {
		return false, errSyntax
	}
	r.raw(noop)
	return true, nil
}

// specs rewrites the changes, which stand between commas.
func (r *rewriter) specs(tokens []token) error {
	for first := true; len(tokens) > 0; first = false {
		if !first {
			r.raw(",")
			tokens = tokens[1:]
		}
		r.noteUnlogged(tokens)
		if onPartitions(tokens) {
			r.raw(noop)
			return nil
		}
		if used, err := r.convertPartition(tokens); used || err != nil {
			return err
		}
		var spec []token
		spec, tokens = item(tokens)
		if err := r.spec(withoutPartitions(spec)); err != nil {
			return err
		}
	}
	return nil
}

// spec rewrites one change.
func (r *rewriter) spec(tokens []token) error {
	switch {
	case len(tokens) == 0:
		r.raw(noop)
		return nil
	case words(tokens, "ADD", "SYSTEM", "VERSIONING"):
		r.versioned = true
		r.raw(noop)
		return nil
	case words(tokens, "ADD"):
		return r.add(tokens)
	case words(tokens, "CHANGE"):
		return r.change(tokens)
	case words(tokens, "MODIFY"):
		return r.define(tokens, prefixLen(tokens))
	case words(tokens, "CONVERT", "TO"):
		return r.convertTo(tokens[2:])
	case words(tokens, "ALTER"):
		return r.alterColumn(tokens)
	case words(tokens, "DROP", "SYSTEM", "VERSIONING"):
		r.dropped = true
		r.raw(noop)
		return nil
	case words(tokens, "DROP"):
		return r.drop(tokens)
	case words(tokens, "RENAME"):
		return r.rename(tokens)
	case words(tokens, "UPGRADE", "PARTITIONING"), tokens[0].any("ALGORITHM", "LOCK"):
		r.raw(noop)
		return nil
	}
	r.options(tokens)
	return nil
}

// prefixLen returns how many tokens stand before the first name in a change of
// columns: the verb, COLUMN, IF [NOT] EXISTS.
func prefixLen(tokens []token) int {
	n := 1
	if words(tokens[n:], "COLUMN") {
		n++
	}
	if words(tokens[n:], "IF", "EXISTS") {
		n += 2
	}
	if words(tokens[n:], "IF", "NOT", "EXISTS") {
		n += 3
	}
	return n
}

// change rewrites CHANGE: the old name, and a column definition.
func (r *rewriter) change(tokens []token) error {
	n := prefixLen(tokens)
	size := columnLen(tokens[n:])
	if size == 0 {
		return errSyntax
	}
	r.put(tokens[:n]...)
	r.put(tokens[n+size-1])
	return r.column(tokens[n+size:])
}

// drop rewrites DROP of a column, key, constraint or period. What happens to foreign
// keys and checks changes nothing.
func (r *rewriter) drop(tokens []token) error {
	rest := tokens[1:]
	if words(rest, "CONSTRAINT", "PRIMARY", "KEY") {
		rest = rest[1:]
	}
	if name, ok := periodName(rest); ok {
		r.droppedPeriods = append(r.droppedPeriods, name)
		r.raw(noop)
		return nil
	}
	kind := "COLUMN"
	switch {
	case words(rest, "PRIMARY", "KEY"):
		r.raw("DROP PRIMARY KEY")
		return nil
	case words(rest, "FOREIGN", "KEY"), words(rest, "CHECK"):
		r.raw(noop)
		return nil
	case len(rest) > 0 && rest[0].any("COLUMN", "INDEX", "KEY", "CONSTRAINT"):
		kind, rest = strings.ToUpper(rest[0].text), rest[1:]
	}
	name := afterExists(rest)
	n := columnLen(name)
	if n == 0 {
		return errSyntax
	}
	r.raw("DROP " + kind)
	if len(name) < len(rest) && kind != "CONSTRAINT" { // of which none need be there
		r.raw("IF EXISTS")
	}
	r.put(name[n-1])
	if name = name[n:]; len(name) > 0 && !name[0].any("RESTRICT", "CASCADE") {
		r.put(name...) // for the parser to refuse
	}
	return nil
}

// rename rewrites RENAME of a column, an index or the table.
func (r *rewriter) rename(tokens []token) error {
	if len(tokens) < 2 || !tokens[1].any("COLUMN", "INDEX", "KEY") {
		r.put(tokens...)
		return nil
	}
	from := afterExists(tokens[2:])
	n := columnLen(from)
	if n == 0 || !words(from[n:], "TO") {
		return errSyntax
	}
	to := from[n+1:]
	m := columnLen(to)
	if m == 0 || m < len(to) {
		return errSyntax
	}
	r.mayLack(tokens[2:], from[n-1])
	r.put(tokens[0], tokens[1], from[n-1], from[n], to[m-1])
	return nil
}

// mayLack notes a name that stands behind IF EXISTS.
func (r *rewriter) mayLack(tokens []token, name token) {
	if words(tokens, "IF", "EXISTS") {
		r.optional = append(r.optional, name.text)
	}
}

// define writes the first n tokens, and a column definition behind them.
func (r *rewriter) define(tokens []token, n int) error {
	if n >= len(tokens) {
		return errSyntax
	}
	r.put(tokens[:n]...)
	return r.column(tokens[n:])
}

func (r *rewriter) add(tokens []token) error {
	n := prefixLen(tokens)
	if n >= len(tokens) {
		return errSyntax
	}
	switch rest := tokens[n:]; {
	case rest[0].is("("):
		if parens(rest) != len(rest) {
			return errSyntax
		}
		r.put(tokens[:n]...)
		return r.items(rest)
	case n == 1 && isPeriod(rest):
		r.raw(noop)
		return r.readPeriod(rest)
	case n == 1 && isKey(rest):
		r.raw(noop)
		return r.key(rest)
	}
	return r.define(tokens, n)
}

// convertTo reads CONVERT TO CHARACTER SET.
func (r *rewriter) convertTo(tokens []token) error {
	var c charsetClause
	for len(tokens) > 0 {
		used := c.read(tokens)
		if used == 0 {
			return errSyntax
		}
		tokens = tokens[used:]
	}
	r.convert = &c
	r.raw(noop)
	return nil
}

// alterColumn rewrites ALTER [COLUMN] name SET … or DROP DEFAULT; ALTER INDEX and
// ALTER CHECK change no column.
func (r *rewriter) alterColumn(tokens []token) error {
	n := prefixLen(tokens)
	if n == 1 && len(tokens) > 2 && tokens[1].any("INDEX", "KEY", "CHECK", "CONSTRAINT") {
		r.raw(noop)
		return nil
	}
	size := columnLen(tokens[n:])
	if size == 0 {
		return errSyntax
	}
	name, what := tokens[n+size-1], tokens[n+size:]
	r.mayLack(tokens[max(n-2, 0):], name)
	r.raw("ALTER COLUMN " + QuoteName(name.text))
	if !words(what, "SET") {
		r.put(what...)
		return nil
	}
	value := what[1:]
	var set note
	switch {
	case words(value, "DEFAULT") && 1+set.column.Default.read(value[1:]) == len(value):
		set.literal = value[1:]
	case len(value) == 1 && value[0].any("VISIBLE", "INVISIBLE"):
		set.visibility, set.column.Invisible = true, strings.EqualFold(value[0].text, "INVISIBLE")
	default:
		return errSyntax
	}
	r.raw("SET DEFAULT " + r.note(set))
	return nil
}
