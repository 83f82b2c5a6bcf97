package binlog

import (
	"slices"

	"cdcd/binlog/internal/gtid"
	"cdcd/event"
)

// Elsewhere returns the GTID set to go on from at another server than the one that
// set was read from, where only the transactions of some sources matter. Those stay
// as they are. Of the others the new server need not have what was read, and what it
// has executed of that is not read twice: a statement among it has changed the tables
// already. What it has purged of them counts as read; none where purged is empty.
//
// MariaDB's sets have the last transaction of each domain only. There a domain that
// the new server does not know is left out, if that transaction does not matter.
func Elsewhere(flavor event.Flavor, set, executed, purged event.GTIDSet, matters func(source string) bool) (event.GTIDSet, error) {
	if flavor == event.MariaDB {
		return elsewhereMaria(set, executed, matters)
	}
	var sets [3]*gtid.MySQLSet
	for i, text := range []event.GTIDSet{set, executed, purged} {
		var err error
		if sets[i], err = gtid.ParseMySQLSet(text.String()); err != nil {
			return nil, err
		}
	}
	kept, others := sets[0].Divide(matters)
	_, gone := sets[2].Divide(matters)
	kept.Merge(others.Without(others.Without(sets[1])))
	kept.Merge(gone)
	return kept, nil
}

func elsewhereMaria(set, executed event.GTIDSet, matters func(source string) bool) (event.GTIDSet, error) {
	read, err := gtid.ParseMariaDBSet(set.String())
	if err != nil {
		return nil, err
	}
	known, err := gtid.ParseMariaDBSet(executed.String())
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(read, func(g gtid.MariaDB) bool {
		return !matters(g.Source()) && !slices.ContainsFunc(known, func(k gtid.MariaDB) bool { return k.Domain == g.Domain })
	}), nil
}
