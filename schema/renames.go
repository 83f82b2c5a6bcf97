package schema

// Rename is one change of a table's name.
type Rename struct{ From, To ID }

// Renames returns the renames in a RENAME TABLE or ALTER TABLE statement, in order. Unlike
// [Tracker.Follow], it includes tables that t does not know.
func (t *Tracker) Renames(d DDL) (renames []Rename) {
	k, tokens := scanStatement(d, t.flavor)
	if k != renameTable && k != alterTable {
		return nil
	}
	o := outline{ddl: d, tokens: tokens}
	from, i := o.parseID(o.nameIndex())
	for ; i+1 < len(tokens); i++ {
		var to ID
		switch next := tokens[i+1]; {
		case tokens[i-1].is("."): // a keyword after a dot is a name
		case k == renameTable && tokens[i].is(","):
			from, _ = o.parseID(i + 1)
		case k == renameTable && tokens[i].is("TO"):
			to, _ = o.parseID(i + 1)
		case !tokens[i].is("RENAME") || next.isAny("COLUMN", "INDEX", "KEY"):
		case next.isAny("TO", "AS", "="):
			to, _ = o.parseID(i + 2)
		default:
			to, _ = o.parseID(i + 1)
		}
		if r := (Rename{t.normalizeID(from), t.normalizeID(to)}); !to.IsDatabase() && r.From != r.To {
			renames = append(renames, r)
		}
	}
	return renames
}
