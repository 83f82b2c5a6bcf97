package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/base/throttle"
	"cdcd/schema"
	"cdcd/source"
)

// Differences from Debezium:
//   - A table in snapshot.select.statement.overrides without a statement is an error; Debezium
//     publishes all rows.
//   - Sessions override global variables that would omit rows, such as sql_select_limit. The user's
//     own statements keep sql_mode and time_zone.
//   - The rows of a blocking snapshot have the position after the signal's transaction, not inside
//     it.

// SnapshotConfig configures which existing rows a snapshot reads, and how. Its methods do not
// modify it.
type SnapshotConfig struct {
	Mode  SnapshotMode
	Based Based // the options of snapshot.mode=configuration_based

	Tables *java.Matcher // the captured tables to snapshot; nil selects all
	// Selects holds each table's SELECT from snapshot.select.statement.overrides. The
	// statements may contain sensitive values, so they are masked when printed.
	Selects map[schema.ID]property.Secret
	Order   RowOrder // the order in which tables are read
	Keyless Keyless
	// NewTables enables the backfill of tables that become captured after the first start.
	NewTables bool

	Locking     Locking       // LockingUnset selects a mode that suits the server
	LockTimeout time.Duration // how long to wait for a lock

	Delay       time.Duration // the delay before the snapshot
	StreamDelay time.Duration // the delay between the snapshot and streaming

	Threads     int               // the number of parallel connections, at least 1
	Multiplier  int               // parts per thread to split a large table into, at least 1
	Multipliers map[schema.ID]int // per-table overrides of Multiplier
	FetchSize   int               // the maximum rows per query; 0 selects the default
	Limits      throttle.Limits   // the maximum read rates of all snapshots together
}

// SnapshotMode selects when a connector takes a snapshot before it streams changes.
type SnapshotMode string

// The current values of snapshot.mode.
const (
	Initial            SnapshotMode = "initial"             // snapshot if no position is stored
	InitialOnly        SnapshotMode = "initial_only"        // like Initial, but do not stream afterwards
	Always             SnapshotMode = "always"              // snapshot at every start
	NoData             SnapshotMode = "no_data"             // stream without a snapshot
	Recovery           SnapshotMode = "recovery"            // reload table definitions, but no rows
	WhenNeeded         SnapshotMode = "when_needed"         // like Initial, and also if the position was purged
	ConfigurationBased SnapshotMode = "configuration_based" // follow snapshot.mode.configuration.based.*
)

// Based holds the snapshot.mode.configuration.based.* properties. It omits snapshot.schema and
// snapshot.on.schema.error, which have no effect because cdcd always stores table definitions
// with the binlog position.
type Based struct {
	Data        bool // take a snapshot at every start
	Stream      bool // stream changes
	OnDataError bool // discard a purged position and start over
}

// Locking selects how writes are blocked while a snapshot starts.
type Locking string

// The values of snapshot.locking.mode.
const (
	LockingUnset               Locking = ""
	LockingNone                Locking = "none"
	LockingMinimal             Locking = "minimal"
	LockingExtended            Locking = "extended"
	LockingPercona             Locking = "minimal_percona"
	LockingPerconaNoTableLocks Locking = "minimal_percona_no_table_locks"
)

// RowOrder selects the order in which a snapshot reads tables.
type RowOrder string

// The values of snapshot.tables.order.by.row.count.
const (
	OrderOfList   RowOrder = "disabled" // the order of table.include.list
	SmallestFirst RowOrder = "ascending"
	LargestFirst  RowOrder = "descending"
)

// Keyless selects the delivery guarantee for snapshots of tables without a key.
type Keyless string

// The values of cdcd.snapshot.keyless.
const (
	KeylessExactlyOnce Keyless = "exactly-once"  // write the table in one Kafka transaction, or fail
	KeylessAtLeastOnce Keyless = "at-least-once" // republish an unfinished table after a restart
)

// Copies reports whether the connector takes a snapshot at startup. The arguments indicate
// whether the connector has a stored binlog position, and whether its last snapshot was
// interrupted.
// Source: shouldSnapshotData in io.debezium.snapshot.mode.
func (s SnapshotConfig) Copies(stored, unfinished bool) bool {
	switch s.Mode {
	case Always:
		return true
	case ConfigurationBased:
		return s.Based.Data
	case NoData, Recovery:
		return false
	case Initial, InitialOnly, WhenNeeded:
	}
	return !stored || unfinished
}

// Streams reports whether the connector streams changes from the binlog.
// Source: shouldStream in io.debezium.snapshot.mode.
func (s SnapshotConfig) Streams() bool {
	switch s.Mode {
	case InitialOnly:
		return false
	case ConfigurationBased:
		return s.Based.Stream
	case Initial, Always, NoData, Recovery, WhenNeeded:
	}
	return true
}

// StartsOver reports whether a streaming connector discards a position that the server no
// longer has, instead of stopping. [SnapshotConfig.Copies] then decides whether it takes a
// snapshot.
// Source: shouldSnapshotOnDataError in io.debezium.snapshot.mode, and
// BaseSourceTask.validateSchemaHistory.
func (s SnapshotConfig) StartsOver() bool {
	return s.Mode == WhenNeeded || (s.Mode == ConfigurationBased && s.Based.OnDataError)
}

// Recovers reports whether the connector reloads table definitions from the server and resumes
// from the stored position. In this mode it cannot start without a position.
// Source: RecoverySnapshotter.shouldSnapshotSchema and shouldStreamEventsStartingFromSnapshot.
func (s SnapshotConfig) Recovers() bool { return s.Mode == Recovery }

// LockingFor returns the snapshot locking mode for a server. By default, MariaDB and MySQL with
// GTIDs need no locks, because they can report the binlog position of a consistent read.
func (s SnapshotConfig) LockingFor(info source.ServerInfo) Locking {
	switch {
	case s.Locking != LockingUnset:
		return s.Locking
	case info.TracksSnapshots():
		return LockingNone
	}
	return LockingMinimal
}

// EverCopies reports whether the mode ever takes a snapshot at startup.
func (s SnapshotConfig) EverCopies() bool { return s.Copies(false, false) }

// Table reports whether the snapshot includes a captured table.
func (s SnapshotConfig) Table(id schema.ID) bool {
	return s.Tables == nil || s.Tables.Match(id.String())
}

// Select returns a table's custom SELECT statement, or "" if it has none. The statement may
// contain sensitive values and must not be logged. An override without a database name applies
// to that table in every database.
// Source: RelationalSnapshotChangeEventSource.getSnapshotSelectOverridesByTable.
func (s SnapshotConfig) Select(id schema.ID) string {
	if own, ok := s.Selects[id]; ok {
		return own.Reveal()
	}
	return s.Selects[schema.ID{Name: id.Name}].Reveal()
}

// Arrange sorts captured tables into snapshot order: by estimated row count if s.Order requests
// it, and otherwise as [Filter.Sort] does.
// Source: RelationalSnapshotChangeEventSource.sortByRowCount.
func (s SnapshotConfig) Arrange(f *Filter, tables []schema.ID, rows map[schema.ID]int64) {
	f.Sort(tables)
	switch s.Order {
	case SmallestFirst:
		slices.SortStableFunc(tables, func(a, b schema.ID) int { return cmp.Compare(rows[a], rows[b]) })
	case LargestFirst:
		slices.SortStableFunc(tables, func(a, b schema.ID) int { return cmp.Compare(rows[b], rows[a]) })
	case OrderOfList:
	}
}

// Parts returns the maximum number of parts into which a snapshot splits a table for parallel
// reading.
func (s SnapshotConfig) Parts(id schema.ID) int {
	if n, ok := s.Multipliers[id]; ok {
		return s.Threads * n
	}
	return s.Threads * s.Multiplier
}

// Divides reports whether the snapshot splits sufficiently large tables into parts.
// Source: RelationalSnapshotChangeEventSource.isUseNonChunkedSnapshots.
func (s SnapshotConfig) Divides() bool {
	most := s.Multiplier
	for _, n := range s.Multipliers {
		most = max(most, n)
	}
	return s.Threads > 1 || most > 1
}

func (p *parser) parseSnapshot(flavor event.Flavor) SnapshotConfig {
	v := p.v
	s := SnapshotConfig{
		Mode: p.snapshotMode(),
		Based: Based{
			Data:        v.Bool("snapshot.mode.configuration.based.snapshot.data"),
			Stream:      v.Bool("snapshot.mode.configuration.based.start.stream"),
			OnDataError: v.Bool("snapshot.mode.configuration.based.snapshot.on.data.error"),
		},
		Tables:      v.Matcher("snapshot.include.collection.list"),
		Selects:     p.parseSelectOverrides(),
		Order:       RowOrder(v.Choice("snapshot.tables.order.by.row.count")),
		Keyless:     Keyless(v.Choice("cdcd.snapshot.keyless")),
		NewTables:   v.Bool("cdcd.snapshot.new.tables"),
		Locking:     p.parseLocking(flavor),
		LockTimeout: v.Duration("snapshot.lock.timeout.ms"),
		Delay:       v.Duration("snapshot.delay.ms"),
		StreamDelay: v.Duration("streaming.delay.ms"),
		Threads:     int(v.Int("snapshot.max.threads")),
		Multiplier:  int(v.Int("snapshot.max.threads.multiplier")),
		Multipliers: p.parseMultipliers(),
		FetchSize:   int(v.Int("snapshot.fetch.size")),
		Limits:      snapshotLimits(v),
	}
	if s.Locking == LockingExtended && s.Limits != (throttle.Limits{}) {
		p.warn("snapshot.locking.mode", "the mode extended blocks writes during initial and blocking snapshots, so the rate limits apply only to incremental snapshots")
	}
	if s.NewTables && !s.Streams() {
		p.fail("cdcd.snapshot.new.tables", "requires a snapshot.mode that streams changes; change the mode, or remove this property")
	}
	if !s.EverCopies() && !s.Streams() {
		p.warnNothingPublished()
	}
	return s
}

// warnNothingPublished reports a snapshot.mode that neither snapshots nor streams. cdcd migrate
// uses one on purpose, but an interrupted move leaves it in place, so it needs a warning too.
func (p *parser) warnNothingPublished() {
	const marker = "migrate.source.state" // set by internal/migrate
	if p.merged.props[marker] == "" {
		p.warn("snapshot.mode", "neither takes a snapshot nor streams changes; set snapshot.mode.configuration.based.snapshot.data or snapshot.mode.configuration.based.start.stream")
		return
	}
	p.dropWarnings(marker)
	p.warn(marker, "the connector publishes nothing until cdcd migrate has finished; if that command was interrupted, run it again")
}

// oldModes lists the snapshot modes that Debezium has renamed or removed.
var oldModes = map[string]struct {
	current SnapshotMode
	warning string
}{
	"schema_only":          {NoData, "is the old name of no_data"},
	"schema_only_recovery": {Recovery, "is the old name of recovery"},
	"never":                {NoData, "was removed from Debezium; cdcd treats it as no_data and streams from the end of the binlog, not from its start"},
}

func (p *parser) snapshotMode() SnapshotMode {
	mode := p.v.Choice("snapshot.mode")
	if old, ok := oldModes[mode]; ok {
		p.warn("snapshot.mode", mode+" "+old.warning)
		return old.current
	}
	return SnapshotMode(mode)
}

func (p *parser) parseLocking(flavor event.Flavor) Locking {
	mode := Locking(p.v.Choice("snapshot.locking.mode"))
	if flavor == event.MariaDB && (mode == LockingPercona || mode == LockingPerconaNoTableLocks) {
		p.fail("snapshot.locking.mode", "%q is a mode of the MySQL connector, not of MariaDB's: want none, minimal or extended", mode)
	}
	return mode
}

// parseSelectOverrides parses snapshot.select.statement.overrides. Listing a table without
// setting its SELECT is an error, because reading the whole table, as Debezium does, would
// publish rows that were meant to be excluded.
// Source: RelationalDatabaseConnectorConfig.getSnapshotSelectOverridesByTable.
func (p *parser) parseSelectOverrides() map[schema.ID]property.Secret {
	const list, prefix = "snapshot.select.statement.overrides", "snapshot.select.statement.overrides."
	tables := p.v.List(list)
	selects := make(map[schema.ID]property.Secret, len(tables))
	for _, table := range tables {
		if !p.v.Set(prefix + table) {
			p.fail(list, "table %q has no SELECT statement: set %q", table, prefix+table)
			continue
		}
		selects[parseTableName(table)] = p.v.Secret(prefix + table)
	}
	for _, table := range slices.Sorted(maps.Keys(p.v.Under(prefix))) {
		if !slices.Contains(tables, table) {
			p.warn(prefix+table, "has no effect: "+list+" does not list the table")
		}
	}
	return selects
}

// parseTableName parses "database.table" or "table".
func parseTableName(name string) schema.ID {
	if database, table, ok := strings.Cut(name, "."); ok {
		return schema.ID{Database: database, Name: table}
	}
	return schema.ID{Name: name}
}

func (p *parser) parseMultipliers() map[schema.ID]int {
	const prefix = "snapshot.max.threads.multiplier."
	m := map[schema.ID]int{}
	for table := range p.v.Under(prefix) {
		if p.v.Set(prefix + table) {
			m[parseTableName(table)] = int(p.v.Int(prefix + table))
		}
	}
	return m
}

// WholeFloats reports whether snapshots read every FLOAT column at full precision, and not only
// those in the table's key. It is true in three cases:
//   - cdcd.exact.values is set.
//   - snapshot.fetch.size is positive on MySQL. Debezium's driver then uses a cursor and the
//     binary protocol, which does not round.
//   - cdcd.snapshot.keys.as.streamed is set, and the record key may contain columns outside the
//     table's key.
//
// Source: BinlogConnectorConfig.useCursorFetch.
func (c Config) WholeFloats() bool {
	customKeys := c.Format.KeyColumns != nil || c.Format.Transforms.KeysFromValues()
	return c.Format.ExactValues || (c.Snapshot.FetchSize > 0 && c.Flavor == event.MySQL) || (c.Format.KeysAsStreamed && customKeys)
}
