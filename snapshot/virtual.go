package snapshot

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/server/generated"
	"cdcd/schema"
)

// WithDefinition returns a reader for the table's SHOW CREATE TABLE. If virtual columns depend on time_zone
// or sql_mode, it reads rows with the server's defaults instead of [Settings]. It must follow the other options.
func (i *ChunkReader) WithDefinition(create string) *ChunkReader {
	if len(generated.Analyze(i.table, create).Configured) == 0 {
		return i
	}
	next, d := *i, i.decoder
	next.usesDefaults, next.order.parts = true, withAnySettings(i.order.parts)
	next.decoder = &decoder{columns: slices.Clone(d.columns), unrounded: d.unrounded, scratch: sync.Pool{New: d.scratch.New}}
	for n := range d.columns {
		c := &next.decoder.columns[n]
		if i.table.Columns[n].Type == schema.TypeTimestamp {
			// A local time can be ambiguous. The result is the text that a session in UTC receives.
			c.expression = fmt.Sprintf("IF(UNIX_TIMESTAMP(%[1]s) > 0, CONCAT(CAST(TIMESTAMP'1970-01-01 00:00:00' + INTERVAL UNIX_TIMESTAMP(%[1]s) SECOND AS DATETIME(%[2]d))), CONCAT(%[1]s))", c.expression, c.fsp)
		}
	}
	if i.keys != nil {
		keys := *i.keys
		keys.parts = withAnySettings(keys.parts)
		next.filterByKeys(&keys)
	}
	return &next
}

// stream runs a query from selectRange that contains no user-defined SQL.
func (i *ChunkReader) stream(ctx context.Context, s Session, query string, row func([]byte) error) error {
	if !i.usesDefaults {
		return s.Stream(ctx, query, row)
	}
	modes, err := s.Query(ctx, "SELECT @@SESSION.sql_mode, @@GLOBAL.sql_mode")
	if err != nil {
		return err
	}
	defaults := strings.Join(evaluationModes.FindAllString(modes[0][1].String, -1), ",")
	if _, err := s.Query(ctx, "SET time_zone = @@GLOBAL.time_zone, sql_mode = '"+defaults+"'"); err != nil {
		return err
	}
	err = s.Stream(ctx, query, row)
	if _, rejected := errors.AsType[*mysql.MyError](err); err != nil && !rejected {
		return err // the session is no longer usable
	}
	_, restoreErr := s.Query(ctx, "SET time_zone = '+00:00', sql_mode = '"+modes[0][0].String+"'")
	return cmp.Or(restoreErr, err)
}

// evaluationModes matches the parts of sql_mode that affect expressions, but neither the syntax nor stored columns.
var evaluationModes = regexp.MustCompile(`NO_ZERO_(IN_)?DATE|ALLOW_INVALID_DATES|TIME_\w+_FRACTIONAL|NO_UNSIGNED_SUBTRACTION|STRICT_\w+`)

// canReadByKey reports whether two queries in one transaction identify the same rows by their keys.
func (i *ChunkReader) canReadByKey() bool { return i.unique && i.Ordered() && i.table.Engine == "" }

// streamChunk reads the first rows of the key range (after, to] that match the filter.
func (i *ChunkReader) streamChunk(ctx context.Context, s Session, after, to Key, rows int, row func([]byte) error) error {
	query, err := i.selectRange(after, to, rows)
	switch {
	case err != nil:
		return err
	case i.filter == "":
		return i.stream(ctx, s, query, row)
	case i.usesDefaults && i.canReadByKey():
		return i.streamByKey(ctx, s, i.addWhere(i.order.selectKeys(nil, nil), after, to), rows, row)
	}
	return s.Stream(ctx, query, row)
}

// streamByKey selects the first keys with [Settings], on which the meaning of user-defined SQL depends, and
// then reads their rows with the server's defaults.
func (i *ChunkReader) streamByKey(ctx context.Context, s Session, selectKeys string, limit int, row func([]byte) error) error {
	const keysPerQuery = 500 // within the default of range_optimizer_max_mem_size
	var conditions []string
	fields := make([]sql.NullString, len(i.order.parts))
	err := s.Stream(ctx, selectKeys+" "+i.order.orderBy()+" LIMIT "+strconv.Itoa(limit), func(packet []byte) error {
		for n := range fields {
			field, rest, err := cutField(packet)
			if err != nil {
				return err
			}
			fields[n].String, packet = string(field), rest
		}
		terms := i.order.keyFromResult(fields)
		for n, literal := range terms {
			terms[n] = i.order.parts[n].comparisonSQL("=", literal)
		}
		conditions = append(conditions, strings.Join(terms, " AND "))
		return nil
	})
	if err != nil {
		return err
	}
	lookup, missing := *i, len(conditions)
	for batch := range slices.Chunk(conditions, keysPerQuery) {
		lookup.filter = strings.Join(batch, " OR ")
		query, err := lookup.selectRange(nil, nil, len(batch))
		if err == nil {
			err = i.stream(ctx, s, query, func(packet []byte) error { missing--; return row(packet) })
		}
		if err != nil {
			return err
		}
	}
	if missing > 0 {
		return fmt.Errorf("%w: table %s: %w", event.ErrDamaged, i.table.ID, errKeyText)
	}
	return nil
}

// streamRange reads the first rows of the key range (after, to]. A limit of 0 selects all rows.
func (t *table) streamRange(ctx context.Context, s Session, after, to Key, limit int, row func([]byte) error) error {
	i := (&ChunkReader{table: t.Table.Table, decoder: t.decoder, order: t.keys, unique: true}).WithDefinition(t.create)
	if i.usesDefaults && t.Query == "" {
		return i.streamChunk(ctx, s, after, to, cmp.Or(limit, math.MaxInt), row)
	}
	if i.usesDefaults && i.canReadByKey() {
		if omitted, ok := parsePlainSelect(t.Query, i.table); ok {
			i.decoder.omitColumns(omitted)
			return i.streamByKey(ctx, s, t.keys.selectFrom(t.fromClause(), after, to), limit, row)
		}
	}
	return s.Stream(ctx, t.selectRange(after, to, limit), row)
}

const (
	namePattern = "(?:`[^`]+`|\\w+)"
	itemPattern = `(?:\*|(?:NULL\s+AS\s+)?` + namePattern + `)`
)

var (
	plainSelect  = regexp.MustCompile(`(?is)^\s*SELECT\s+(` + itemPattern + `(?:\s*,\s*` + itemPattern + `)*)\s+FROM\s+(?:\((.*)\) AS ` + namePattern + `|(.+?)(?:\s+(?:WHERE|ORDER)\b.*)?)$`)
	nullItem     = regexp.MustCompile(`(?i)\bNULL\s+AS\s+(` + namePattern + `)`)
	combinesRows = regexp.MustCompile(`(?i)\b(UNION|JOIN)\b|\)\s*(AS\s+)?` + namePattern + `\s*,`)
)

// parsePlainSelect reports whether a user-defined SELECT only filters the rows of t, and replaces some columns
// with NULL. Any other statement may compute or mask values, so its own result must be published.
func parsePlainSelect(query string, t *schema.Table) (omitted []int, ok bool) {
	m := plainSelect.FindStringSubmatch(query)
	if m == nil || combinesRows.MatchString(query) {
		return nil, false
	}
	ok = strings.ReplaceAll(m[3], "`", "") == t.ID.String()
	if m[2] != "" {
		omitted, ok = parsePlainSelect(m[2], t)
	}
	for _, item := range nullItem.FindAllStringSubmatch(m[1], -1) {
		omitted = append(omitted, t.Column(strings.Trim(item[1], "`")))
	}
	return omitted, ok
}

// omitColumns selects NULL for the given columns. d must not be shared.
func (d *decoder) omitColumns(columns []int) {
	for n := range d.columns {
		if slices.Contains(columns, n) {
			d.columns[n].expression = nullLiteral
		}
	}
	d.unrounded = slices.Clone(d.unrounded)
	for n := range d.unrounded {
		if slices.Contains(columns, d.unrounded[n].index) {
			d.unrounded[n].expression = nullLiteral
		}
	}
}

// withAnySettings returns key parts whose conditions have the same meaning with any time_zone and sql_mode.
func withAnySettings(parts []keyPart) []keyPart {
	parts = slices.Clone(parts)
	for n := range parts {
		parts[n].anySettings = true
	}
	return parts
}

// portableSQL is like comparisonSQL, but returns "" unless the literal's meaning depends on the session's
// settings and p.anySettings is set.
func (p *keyPart) portableSQL(operator, literal string) string {
	if !p.anySettings || literal == nullLiteral || !p.hasDate() {
		return ""
	}
	text := strings.Trim(literal, "'")
	t, err := time.Parse(time.DateTime[:min(len(text), len(time.DateTime))], text)
	switch valid := err == nil && t.Year() > 0; {
	case p.typ == schema.TypeTimestamp && valid:
		return compareInstant(p.name, operator, t)
	case p.typ == schema.TypeTimestamp && strings.Trim(text, "0-:. ") == "":
		return "IFNULL(UNIX_TIMESTAMP(" + p.name + "), 0) " + operator + " 0"
	case !valid: // sql_mode may reject the literal
		return p.name + "+0 " + operator + " " + strings.NewReplacer("-", "", " ", "", ":", "").Replace(text)
	}
	return ""
}

// compareInstant compares a TIMESTAMP column in any time zone. The server compares local times, which repeat
// when clocks are set back. Bounds in local time therefore only select a range of the index.
func compareInstant(column, operator string, t time.Time) string {
	const shift = 8 * 3600 // exceeds every backward change of a zone's offset since 1970
	seconds := fmt.Sprintf("%d.%06d", t.Unix(), t.Nanosecond()/1000)
	if t.Unix() < 0 {
		seconds = "0.0000001" // follows only the zero date
	}
	condition := "IFNULL(UNIX_TIMESTAMP(" + column + "), 0) " + operator + " " + seconds
	if at := min(t.Unix(), math.MaxInt32-shift); operator[0] != '<' && at > shift {
		condition += fmt.Sprintf(" AND %s >= LEAST(FROM_UNIXTIME(%d), FROM_UNIXTIME(%d) - INTERVAL %d SECOND)", column, at, at+shift, shift)
	}
	if at := max(t.Unix(), shift) + 1; operator[0] != '>' && at < math.MaxInt32-shift {
		condition += fmt.Sprintf(" AND %s <= GREATEST(FROM_UNIXTIME(%d), FROM_UNIXTIME(%d) + INTERVAL %d SECOND)", column, at, at-shift, shift)
	}
	return condition
}
