package snapshot

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

var errUnexpectedResult = errors.New("unexpected query result from the server; bypass any SQL proxy, or report a bug")

const (
	splitRounds = 20 // the maximum rounds of halving oversized key ranges
	splitTries  = 3  // the maximum attempts to halve one key range
)

// segment is a key range whose first and last keys belong to existing rows.
type segment struct {
	after       Key // the last key of the previous segment
	first, last Key
	rows        float64 // the optimizer's row estimate
	tries       int     // the failed attempts to halve the segment
}

// splitRange returns at most n-1 sorted keys that divide the rows in (after, to] into key
// ranges of similar size. It reads only a few rows: it bisects ranges and uses the optimizer's
// row estimates. Sizes may therefore vary, but with evenly distributed keys they stay below
// twice the average. The ranges always cover every row exactly once.
func splitRange(ctx context.Context, q Session, k keyCodec, after, to Key, n int) ([]Key, error) {
	s := splitter{q: q, k: k}
	segments, err := s.initialSegments(ctx, after, to)
	for range splitRounds {
		if err != nil {
			break
		}
		large := findOversized(segments, n)
		if len(large) == 0 {
			break
		}
		segments, err = s.halveSegments(ctx, segments, large)
	}
	if err != nil {
		return nil, fmt.Errorf("split table %s into key ranges: %w", k.table.ID, redactError(err))
	}
	return mergeSegments(segments, n), nil
}

// splitter queries the server for the bounds and estimated row counts of key ranges.
type splitter struct {
	q Session
	k keyCodec
}

// initialSegments returns one segment for the whole range, or none if the range is empty.
func (s *splitter) initialSegments(ctx context.Context, after, to Key) ([]segment, error) {
	ends, err := s.queryKeys(ctx, []string{s.firstKeyQuery(after, to), s.lastKeyQuery(after, to)})
	if err != nil || ends[0] == nil || ends[1] == nil {
		return nil, err
	}
	segments := []segment{{after: after, first: ends[0], last: ends[1]}}
	return segments, s.estimateRows(ctx, segments)
}

func (s *splitter) firstKeyQuery(after, to Key) string {
	return s.k.selectKeys(after, to) + " " + s.k.orderBy() + " LIMIT 1"
}

func (s *splitter) lastKeyQuery(after, to Key) string {
	return s.k.selectKeys(after, to) + " " + s.k.orderByDescending() + " LIMIT 1"
}

// findOversized returns the indexes of the key ranges that hold more than 1/(2n) of all rows.
// They must be halved before the ranges can be merged into n groups of similar size.
func findOversized(segments []segment, n int) (large []int) {
	limit := totalRows(segments) / float64(2*n)
	for i := range segments {
		if p := &segments[i]; p.rows > max(limit, 1) && p.tries < splitTries && n > 1 {
			large = append(large, i)
		}
	}
	return large
}

func totalRows(segments []segment) (rows float64) {
	for i := range segments {
		rows += segments[i].rows
	}
	return rows
}

// halveSegments splits the key ranges at the given indexes in two. A range stays whole if all
// its rows are on one side of the estimated midpoint.
func (s *splitter) halveSegments(ctx context.Context, segments []segment, large []int) ([]segment, error) {
	var queries []string
	for _, i := range large {
		p := &segments[i]
		middle := s.k.guessMidpoint(p.first, p.last, p.tries)
		queries = append(queries, s.lastKeyQuery(p.after, middle), s.firstKeyQuery(middle, p.last))
	}
	ends, err := s.queryKeys(ctx, queries)
	if err != nil {
		return nil, err
	}
	halves, halved := make([]segment, 0, 2*len(large)), make(map[int]bool, len(large))
	for j, i := range large {
		p, left, right := &segments[i], ends[2*j], ends[2*j+1]
		if left == nil || right == nil {
			p.tries++
			continue
		}
		halved[i] = true
		halves = append(halves, segment{after: p.after, first: p.first, last: left}, segment{after: left, first: right, last: p.last})
	}
	if err := s.estimateRows(ctx, halves); err != nil {
		return nil, err
	}
	var out []segment
	for i := range segments {
		if halved[i] {
			out, halves = append(out, halves[0], halves[1]), halves[2:]
		} else {
			out = append(out, segments[i])
		}
	}
	return out, nil
}

// queryKeys returns the key that each query finds, or nil for a query without a result.
func (s *splitter) queryKeys(ctx context.Context, queries []string) ([]Key, error) {
	for i, query := range queries {
		queries[i] = "(SELECT " + strconv.Itoa(i) + "," + strings.TrimPrefix(query, "SELECT") + ")"
	}
	rows, err := s.q.Query(ctx, strings.Join(queries, " UNION ALL "))
	if err != nil {
		return nil, err
	}
	keys := make([]Key, len(queries))
	for _, row := range rows {
		i, err := strconv.Atoi(row[0].String)
		if err != nil || i >= len(keys) || len(row) != 1+len(s.k.parts) {
			return nil, errUnexpectedResult
		}
		keys[i] = s.k.keyFromResult(row[1:])
	}
	return keys, nil
}

// estimateRows queries the optimizer's row estimate for each key range. It avoids FORCE INDEX,
// with which MySQL skips the index dive and estimates 1 row.
//
// Source: MySQL manual, "Range Optimization", conditions for skipping index dives.
func (s *splitter) estimateRows(ctx context.Context, segments []segment) error {
	if len(segments) == 0 {
		return nil
	}
	queries := make([]string, len(segments))
	for i := range segments {
		queries[i] = s.k.selectFrom(s.k.withIndexHint("USE"), segments[i].after, segments[i].last)
	}
	rows, err := s.q.Query(ctx, "EXPLAIN FORMAT=TRADITIONAL "+strings.Join(queries, " UNION ALL "))
	if err != nil {
		return err
	}
	if len(rows) < len(segments) {
		return errUnexpectedResult
	}
	for i := range segments {
		if segments[i].rows, err = parseExplainRows(rows[i]); err != nil {
			return err
		}
	}
	return nil
}

// parseExplainRows parses the "rows" column of EXPLAIN, which is NULL if the optimizer knows
// that no rows match.
func parseExplainRows(row []sql.NullString) (float64, error) {
	const withPartitions = 12 // EXPLAIN columns in MySQL 5.7 and later; other servers have 10
	column := 8
	if len(row) == withPartitions {
		column++
	}
	if column >= len(row) {
		return 0, errUnexpectedResult
	}
	if !row[column].Valid {
		return 0, nil
	}
	return strconv.ParseFloat(row[column].String, 64)
}

// mergeSegments merges adjacent key ranges into at most n ranges of similar size, and returns
// the keys that separate them.
func mergeSegments(segments []segment, n int) (keys []Key) {
	part, sum := totalRows(segments)/float64(n), 0.0
	for i := 0; i+1 < len(segments) && len(keys) < n-1; i++ {
		sum += segments[i].rows
		if sum+segments[i+1].rows/2 >= part*float64(len(keys)+1) {
			keys = append(keys, slices.Clone(segments[i].last))
		}
	}
	return keys
}

// guessMidpoint returns a key between low and high. The result may have only the leading key
// columns, and then stands for all keys that start with those values.
func (k keyCodec) guessMidpoint(low, high Key, try int) Key {
	for i := range k.parts {
		if low[i] != high[i] || i == len(k.parts)-1 {
			return append(slices.Clone(low[:i]), k.parts[i].between(low[i], high[i], try))
		}
	}
	return low
}
