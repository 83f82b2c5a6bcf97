package rows

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"

	"cdcd/event"
	"cdcd/internal/base/throttle"
	"cdcd/internal/server/generated"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// DefinitionError means that a table was altered or dropped, or that the connector's definition
// differs from the server's.
type DefinitionError struct {
	Table      schema.ID
	Difference string // empty if it is not known
}

func (e *DefinitionError) Error() string {
	detail := ""
	if e.Difference != "" {
		detail = ": " + e.Difference
	}
	return fmt.Sprintf("the definition of table %s has changed or differs from the connector's%s; retry when the connector has caught up, and check for DDL with sql_log_bin=0 if this persists", e.Table, detail)
}

// Table reads one version of a table.
type Table struct {
	db          *DB
	def         *schema.Table
	wholeFloats bool
	reader      *snapshot.ChunkReader
	batch       Batch
	previous    throttle.Usage // the size of the last result

	create   string            // the last result of SHOW CREATE TABLE
	onServer *schema.Table     // parsed from create
	virtual  generated.Virtual // derived from create
}

// Table prepares reads with the connector's definition of a table. If wholeFloats is set, the
// connector's snapshots do not round FLOAT columns.
func (db *DB) Table(def *schema.Table, wholeFloats bool) (*Table, error) {
	t := &Table{db: db, def: def, wholeFloats: wholeFloats, batch: newBatch(def, db.info.Flavor == event.MySQL)}
	var err error
	if t.reader, err = snapshot.NewScan(def); err == nil && wholeFloats {
		t.reader, err = t.reader.WithFloats()
	}
	return t, err
}

// Estimate returns the server's estimate of the number of rows, or 0 if it has none.
func (t *Table) Estimate(ctx context.Context) (n int64, err error) {
	err = t.db.retryQuery(ctx, func(conn *source.Server) (err error) {
		if info := &t.db.info; info.Flavor == event.MySQL && info.Release.AtLeast(8, 0, 3) {
			// The cached estimate ignores TRUNCATE and DROP PARTITION for a day.
			if _, err := conn.Query(ctx, "SET SESSION information_schema_stats_expiry = 0"); err != nil {
				return err
			}
		}
		n, err = source.EstimateRows(ctx, conn, t.def.ID)
		return err
	})
	return n, t.wrapError(err)
}

// CheckDefinition returns a [DefinitionError] if the table has changed. Every read does so too.
func (t *Table) CheckDefinition(ctx context.Context) error {
	return t.wrapError(t.db.retryQuery(ctx, func(conn *source.Server) error {
		return t.compareDefinition(ctx, source.SnapshotSession{Server: conn})
	}))
}

// DamagedLabels returns the ENUM and SET columns whose labels differ between the server and the connector.
// Rows are read by label number, so they cannot reveal that.
func (t *Table) DamagedLabels(ctx context.Context) ([]string, error) {
	if t.onServer == nil {
		if err := t.CheckDefinition(ctx); err != nil {
			return nil, err
		}
	}
	var hidden []string
	info := &t.db.info
	err := t.db.retryQuery(ctx, func(conn *source.Server) (err error) {
		hidden, err = t.def.FindOtherLabels(ctx, conn, info.Flavor.Dialect(), !info.Release.AtLeast(8, 0, 0))
		return err
	})
	columns := append(t.onServer.DamagedLabels(t.def), hidden...)
	slices.Sort(columns)
	return slices.Compact(columns), t.wrapError(err)
}

var partitionClause = regexp.MustCompile(`\n(/\*!\d+)? PARTITION BY `)

// ExtraKeyCauses describes the features of the table that remove rows without row events.
func (t *Table) ExtraKeyCauses(ctx context.Context) (causes []string, err error) {
	if err := t.CheckDefinition(ctx); err != nil {
		return nil, err
	}
	for _, key := range schema.CascadingKeys(t.create) {
		causes = append(causes, "changes that cascade through the foreign key "+key)
	}
	if partitionClause.MatchString(t.create) {
		causes = append(causes, "a dropped, truncated or exchanged partition")
	}
	return causes, nil
}

// withMetadataLock checks the definition and calls read, in one transaction. A result from the query
// cache would acquire no lock.
func (t *Table) withMetadataLock(ctx context.Context, conn *source.Server, read func(snapshot.Session) error) error {
	s := source.SnapshotSession{Server: conn}
	for _, statement := range []string{"START TRANSACTION READ ONLY", "SELECT SQL_NO_CACHE 1 FROM " + schema.Backquoted(t.def.ID) + " LIMIT 0"} {
		if _, err := s.Query(ctx, statement); err != nil {
			return err
		}
	}
	if err := t.compareDefinition(ctx, s); err != nil {
		return err
	}
	if err := read(s); err != nil {
		return err
	}
	return conn.Commit(ctx)
}

// compareDefinition returns [snapshot.ErrChanged] if the server's columns differ from the
// connector's, or if the key order or the dependencies of virtual columns have changed since the last call.
func (t *Table) compareDefinition(ctx context.Context, s source.SnapshotSession) error {
	result, err := s.Query(ctx, schema.ShowCreateTable(t.def.ID))
	if err != nil {
		return err
	}
	create, err := snapshot.Definition(result)
	if err != nil || create == t.create {
		return err
	}
	info := &t.db.info
	tracker := schema.New(schema.WithFlavor(info.Flavor.Dialect()), schema.WithRelease(info.Release.Major, info.Release.Minor, info.Release.Patch))
	found, err := tracker.Define(t.def.ID, create)
	if err != nil {
		return fmt.Errorf("cannot parse the table definition: %w", err)
	}
	if err := snapshot.CompareDefinition(found, t.def); err != nil {
		return err
	}
	found.Key = t.def.Key // the scan uses this key, even if the server lists another unique index first
	virtual := generated.Analyze(t.def, create)
	if t.onServer != nil && ((t.reader.Ordered() && !snapshot.SameOrder(t.onServer, found)) || !reflect.DeepEqual(virtual, t.virtual)) {
		return snapshot.ErrChanged
	}
	if err := t.compareKeyLabels(ctx, s); err != nil {
		return err
	}
	t.create, t.onServer, t.virtual = create, found, virtual
	return nil
}

// compareKeyLabels returns an error if a "?" in a label of the connector's key may stand for another
// character. Keys are read by number, so different keys would be compared as one.
func (t *Table) compareKeyLabels(ctx context.Context, s source.SnapshotSession) error {
	stored := t.def.WithUnknownLabels()
	if !slices.ContainsFunc(stored.Key, func(i int) bool { return stored.Columns[i].UnknownLabels }) {
		return nil
	}
	current, err := schema.ReadLabels(ctx, s, stored, stored.Key)
	for _, i := range stored.Key {
		if c := &current.Columns[i]; c.UnknownLabels || !slices.Equal(c.Members, stored.Columns[i].Members) {
			return cmp.Or(err, fmt.Errorf("the connector lacks the real ENUM or SET labels of key column %s; restart the connector so that it reads them", c.Name))
		}
	}
	return nil
}

func (t *Table) wrapError(err error) error {
	switch differs, ok := errors.AsType[*snapshot.DefinitionError](err); {
	case err == nil:
		return nil
	case ok:
		return &DefinitionError{t.def.ID, differs.Difference}
	case errors.Is(err, snapshot.ErrChanged):
		return &DefinitionError{Table: t.def.ID}
	}
	return fmt.Errorf("cannot read table %s: %w", t.def.ID, err)
}
