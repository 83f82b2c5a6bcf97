package children

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/internal/server/generated"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// valuesPerQuery keeps a condition within the memory of MySQL's range optimizer.
const valuesPerQuery = 250

// maxLockTime is the time after a view's first query until which MariaDB gets further ones.
const maxLockTime = 750 * time.Millisecond

var (
	errSlow      = problem.New("keyed.too-large", "the lookups took too long")
	errEncodings = problem.New("keyed.needs-comparison", "a key has characters with several codes in its character set")
	errCollation = problem.New("keyed.collation", "a key is equal to another only in its collation")
)

// lookup reads and caches the children in a view.
type lookup struct {
	view   *view
	flavor event.Flavor

	fetched map[*key]map[string][][]event.Value // by the [rowimage.Name] of the value; nil if it has no children
	// strings holds the values that each string column of a key has had. Those of a parent's change are true.
	strings map[column]map[string]bool
	derived map[*key][]int // the virtual columns that depend on each fetched key
	bytes   int
	used    *int // the memory of all lookups in the view
}

// column is a column of a child.
type column struct {
	table *table
	index int
}

// charge counts the memory of some rows.
func (l *lookup) charge(rows ...[]event.Value) error {
	for _, row := range rows {
		size := rowimage.Size(row)
		l.bytes, *l.used = l.bytes+size, *l.used+size
	}
	if *l.used > maxReplayBytes {
		*l.used -= l.bytes // the other families may still fit
		return errTooMany
	}
	return nil
}

// fetch reads the children that some changes affect. It returns a change for each value that it has not read before.
func (l *lookup) fetch(ctx context.Context, k *key, changes []change) (map[string]change, error) {
	if l.fetched == nil {
		l.fetched, l.derived = map[*key]map[string][][]event.Value{}, map[*key][]int{}
	}
	if l.fetched[k] == nil {
		l.fetched[k] = map[string][][]event.Value{}
	}
	causes, tuples := map[string]change{}, [][]event.Value(nil)
	for _, c := range changes {
		value, affected, err := k.findAffected(c)
		if err != nil {
			return nil, err
		}
		if _, known := l.fetched[k][value]; affected && !known {
			l.fetched[k][value], causes[value], tuples = nil, c, append(tuples, rowimage.Select(c.before, k.referenced))
			l.noteStrings(k, c.before, k.referenced, true)
		}
	}
	for part := range slices.Chunk(tuples, valuesPerQuery) {
		if err := l.releaseAfter(ctx, func() error { return l.selectChildren(ctx, k, part) }); err != nil {
			return nil, fmt.Errorf("table %s: %w", k.child.ID, err)
		}
	}
	return causes, nil
}

// releaseAfter releases the metadata locks of a query. MariaDB does so only at the end of the view.
func (l *lookup) releaseAfter(ctx context.Context, query func() error) error {
	v := l.view
	if l.flavor == event.MariaDB {
		if v.locked = cmp.Or(v.locked, time.Now()); time.Since(v.locked) > maxLockTime {
			return errSlow
		}
		return query()
	}
	if _, err := l.view.Query(ctx, "SAVEPOINT cdcd"); err != nil {
		return err
	}
	queryErr := query()
	_, err := l.view.Query(ctx, "ROLLBACK TO SAVEPOINT cdcd")
	if queryErr != nil {
		return queryErr
	}
	return err
}

func (l *lookup) selectChildren(ctx context.Context, k *key, tuples [][]event.Value) error {
	t := k.child
	reader, err := l.newReader(ctx, k, tuples)
	if err != nil {
		return err
	}
	row := make([]event.Value, len(t.Columns))
	var inexact bool // an error from the callback would close the connection
	err = reader.Scan(ctx, source.SnapshotSession{Server: l.view.Server}, nil, math.MaxInt32, func(b *snapshot.ScanBatch) error {
		inexact = inexact || b.Len < b.Usage.Rows
		for r := b.Reader(true); ; {
			if more, err := r.Next(nil, row); !more {
				return err
			}
			value, err := name(t, row, k.columns)
			if err := errors.Join(err, l.charge(row)); err != nil {
				return err
			}
			children, requested := l.fetched[k][value]
			l.fetched[k][value], inexact = append(children, rowimage.Clone(row)), inexact || !requested
		}
	})
	if err == nil && inexact {
		return errCollation
	}
	return err
}

func (l *lookup) newReader(ctx context.Context, k *key, tuples [][]event.Value) (*snapshot.ChunkReader, error) {
	t := k.child
	keys, err := snapshot.NewKeySet(t.Table, k.columns, tuples)
	if err != nil {
		return nil, err
	}
	if keys.IsConverted() {
		return nil, errEncodings
	}
	reader, err := snapshot.NewLookup(keys)
	if err != nil {
		return nil, err
	}
	reader = reader.WithFlavor(l.flavor)
	if !generated.Exists(t.Table) {
		return reader, nil
	}
	rows, err := l.view.Query(ctx, schema.ShowCreateTable(t.ID))
	if err != nil {
		return nil, err
	}
	create, err := snapshot.Definition(rows)
	l.derived[k] = generated.FindDerived(t.Table, create, k.columns)
	return reader.WithDefinition(create), err
}

// noteStrings records the strings that a row has in the given columns of a key, for checkCollations.
func (l *lookup) noteStrings(k *key, row []event.Value, columns []int, isParent bool) {
	for n, i := range k.columns {
		v := &row[columns[n]]
		if !isString(&k.child.Columns[i]) || v.Kind == event.Null {
			continue
		}
		if l.strings == nil {
			l.strings = map[column]map[string]bool{}
		}
		c := column{k.child, i}
		if l.strings[c] == nil {
			l.strings[c] = map[string]bool{}
		}
		l.strings[c][string(v.Bytes)] = l.strings[c][string(v.Bytes)] || isParent
	}
}

// checkCollations returns errCollation if the server considers the value of a parent equal to another one, which
// the replay has treated as different.
func (l *lookup) checkCollations(ctx context.Context) error {
	for c, values := range l.strings {
		parents := slices.DeleteFunc(slices.Sorted(maps.Keys(values)), func(v string) bool { return !values[v] })
		for part := range slices.Chunk(parents, valuesPerQuery) {
			for _, v := range part {
				delete(values, v)
			}
			if len(part)+len(values) == 1 {
				continue
			}
			if err := l.releaseAfter(ctx, func() error { return l.compareStrings(ctx, c, part, slices.Sorted(maps.Keys(values))) }); err != nil {
				return err
			}
		}
	}
	return nil
}

// compareStrings requires that the parents differ from each other, and from the other values.
func (l *lookup) compareStrings(ctx context.Context, c column, parents, others []string) error {
	join := func(values []string, separator string) string {
		literals := make([]string, len(values))
		for i, v := range values {
			literals[i] = fmt.Sprintf("_utf8mb4 x'%x'", v)
		}
		return strings.Join(literals, separator)
	}
	// The first query block returns no row, but gives the union the column's collation.
	query := fmt.Sprintf("SELECT COUNT(*) FROM (SELECT %s AS v FROM %s WHERE FALSE UNION SELECT %s) AS parents",
		schema.QuoteName(c.table.Columns[c.index].Name), schema.Backquoted(c.table.ID), join(parents, " UNION SELECT "))
	if len(others) > 0 {
		query += " WHERE v NOT IN (" + join(others, ",") + ")"
	}
	rows, err := l.view.Query(ctx, query)
	switch {
	case source.IsServerError(err): // its text may quote a value
		return fmt.Errorf("table %s: the server cannot compare the keys", c.table.ID)
	case err != nil:
		return err
	case len(rows) != 1 || rows[0][0].String != strconv.Itoa(len(parents)):
		return errCollation
	}
	return nil
}
