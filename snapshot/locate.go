package snapshot

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"cdcd/schema"
)

// locateBatchSize is the maximum number of keys in one query.
const locateBatchSize = 200

// locateKeys returns, for each key, the index of the key range that contains it. Range i ends
// with bounds[i], inclusive, and the last range is unbounded. The bounds must be sorted. The
// session function is called only if the server must compare some keys, such as strings with a
// collation.
func locateKeys(ctx context.Context, session func(context.Context) (Session, error), k keyCodec, bounds, keys []Key) ([]int, error) {
	parts := make([]int, len(keys))
	var unresolved []int
	for i, key := range keys {
		var known bool
		if parts[i], known = k.locateLocally(bounds, key); !known {
			unresolved = append(unresolved, i)
		}
	}
	if len(unresolved) == 0 {
		return parts, nil
	}
	q, err := session(ctx)
	if err != nil {
		return nil, err
	}
	for batch := range slices.Chunk(unresolved, locateBatchSize) {
		if err := k.locateOnServer(ctx, q, bounds, keys, batch, parts); err != nil {
			return nil, fmt.Errorf("compare keys of table %s: %w", k.table.ID, redactError(err))
		}
	}
	return parts, nil
}

// locateLocally returns the index of the key range that contains key. It returns false if only
// the server can compare the key with the bounds.
func (k keyCodec) locateLocally(bounds []Key, key Key) (int, bool) {
	known := true
	part := sort.Search(len(bounds), func(i int) bool {
		c, ok := k.compare(key, bounds[i])
		known = known && ok
		return c <= 0
	})
	return part, known
}

// locateOnServer asks the server which key range contains keys[i], for each i in indexes, and
// stores the range's index in parts[i].
func (k keyCodec) locateOnServer(ctx context.Context, q Session, bounds, keys []Key, indexes, parts []int) error {
	ranks := k.buildRanks(bounds, keys, indexes)
	rows := []string{k.unionHeader()}
	for _, i := range indexes {
		rows = append(rows, "SELECT "+strconv.Itoa(i)+", "+strings.Join(ranks.rankKey(keys[i]), ", "))
	}
	ranked := make([]Key, len(bounds))
	for i := range bounds {
		ranked[i] = ranks.rankKey(bounds[i])
	}
	result, err := q.Query(ctx, "SELECT i, "+ranks.searchExpr(ranked, 0)+
		" FROM ("+strings.Join(rows, " UNION ALL ")+") keys_to_place")
	if err != nil {
		return err
	}
	if len(result) != len(indexes) {
		return errUnexpectedResult
	}
	for _, row := range result {
		i, errI := strconv.Atoi(row[0].String)
		part, errPart := strconv.Atoi(row[len(row)-1].String)
		if errI != nil || errPart != nil || !slices.Contains(indexes, i) {
			return errUnexpectedResult
		}
		parts[i] = part
	}
	return nil
}

// unionHeader returns the first SELECT of the UNION in which keys are sent to the server for
// comparison. This SELECT matches no rows. Its purpose is to make the UNION use the types and
// collations of the table's key columns.
func (k keyCodec) unionHeader() string {
	columns := []string{"0 AS i"}
	for j := range k.parts {
		value := "0"
		if k.parts[j].compare == nil {
			value = k.parts[j].name
		}
		columns = append(columns, value+" AS "+keyColumn(j))
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM " + schema.Backquoted(k.table.ID) + " WHERE FALSE"
}

func keyColumn(j int) string { return "k" + strconv.Itoa(j) }

// keyRanks prepares keys for a comparison on the server. If cdcd can sort a key column itself,
// each value is replaced by its rank in sorted order. The server then only compares integers
// for that column.
type keyRanks struct {
	keyCodec
	// values[j] holds the sorted values of key column j. It is nil if only the server can sort
	// that column.
	values [][]string
}

func (k keyCodec) buildRanks(bounds, keys []Key, indexes []int) keyRanks {
	r := keyRanks{keyCodec: k, values: make([][]string, len(k.parts))}
	for j := range k.parts {
		compare := k.parts[j].compare
		if compare == nil {
			continue
		}
		for _, key := range bounds {
			r.values[j] = append(r.values[j], key[j])
		}
		for _, i := range indexes {
			r.values[j] = append(r.values[j], keys[i][j])
		}
		slices.SortFunc(r.values[j], compare)
		r.values[j] = slices.CompactFunc(r.values[j], func(a, b string) bool { return compare(a, b) == 0 })
	}
	return r
}

func (r keyRanks) rankKey(key Key) Key {
	out := slices.Clone(key)
	for j, values := range r.values {
		if values != nil {
			rank, _ := slices.BinarySearchFunc(values, key[j], r.parts[j].compare)
			out[j] = strconv.Itoa(rank)
		}
	}
	return out
}

// searchExpr returns an SQL expression that finds a key's range by binary search. For the range
// that ends at bounds[i], the expression evaluates to first+i.
func (r keyRanks) searchExpr(bounds []Key, first int) string {
	if len(bounds) == 0 {
		return strconv.Itoa(first)
	}
	parts := make([]keyPart, len(r.parts))
	for j := range parts {
		parts[j].name = keyColumn(j)
	}
	i := len(bounds) / 2
	return "IF(" + boundCondition(parts, bounds[i], "<", "<=") + ", " +
		r.searchExpr(bounds[:i], first) + ", " + r.searchExpr(bounds[i+1:], first+i+1) + ")"
}
