package binlog

import (
	"slices"

	"cdcd/event"
	"cdcd/internal/gtid"
)

// Elsewhere returns the GTID set to resume from after a failover, if the connector filters
// transactions by GTID source (the originating server). The arguments are the GTIDs read from
// the old server, and the new server's gtid_executed and gtid_purged.
//
// For MySQL, the result contains:
//   - From included sources: all GTIDs that were read.
//   - From excluded sources: the GTIDs that were read and are in gtid_executed, so that their
//     DDL is not applied twice.
//   - From excluded sources: all GTIDs in gtid_purged. Pass an empty set to omit these.
//
// A MariaDB set holds only the last GTID of each domain. A domain is dropped if that GTID's
// source is excluded and the new server does not have the domain.
func Elsewhere(flavor event.Flavor, set, executed, purged event.GTIDSet, included func(source string) bool) (event.GTIDSet, error) {
	if flavor == event.MariaDB {
		return mariaSetAfterFailover(set, executed, included)
	}
	var sets [3]*gtid.MySQLSet
	for i, text := range []event.GTIDSet{set, executed, purged} {
		var err error
		if sets[i], err = gtid.ParseMySQLSet(text.String()); err != nil {
			return nil, err
		}
	}
	kept, others := sets[0].Divide(included)
	_, purgedOthers := sets[2].Divide(included)
	kept.Merge(others.Without(others.Without(sets[1])))
	kept.Merge(purgedOthers)
	return kept, nil
}

func mariaSetAfterFailover(set, executed event.GTIDSet, included func(source string) bool) (event.GTIDSet, error) {
	read, err := gtid.ParseMariaDBSet(set.String())
	if err != nil {
		return nil, err
	}
	known, err := gtid.ParseMariaDBSet(executed.String())
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(read, func(g gtid.MariaDB) bool {
		return !included(g.Source()) && !slices.ContainsFunc(known, func(k gtid.MariaDB) bool { return k.Domain == g.Domain })
	}), nil
}
