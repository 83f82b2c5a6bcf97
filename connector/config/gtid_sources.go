package config

// Differences from Debezium:
//   - After a failover, an excluded source is not read again, which would apply its DDL twice. Its
//     purged transactions count as read only if its rows are not published.
//   - On MariaDB, a domain whose last transaction is from an excluded source is omitted only if the
//     new server does not know it. Otherwise other sources' changes would repeat.

// Sources filters transactions by GTID source (gtid.source.*): the server UUID on MySQL, or the
// domain and server ID on MariaDB. The zero value includes all sources.
type Sources struct {
	lists
	filterRows bool // skip rows from excluded sources
}

func (p *parser) parseSources() Sources {
	return Sources{
		lists:      lists{p.v.Matcher("gtid.source.includes"), p.v.Matcher("gtid.source.excludes")},
		filterRows: p.v.Bool("gtid.source.filter.dml.events"),
	}
}

// Published returns a function that reports whether rows from a GTID source (the originating
// server) are published. It returns nil if no rows are filtered by source.
func (s Sources) Published() func(source string) bool {
	if !s.IsSet() || !s.filterRows {
		return nil
	}
	return s.Allows
}
