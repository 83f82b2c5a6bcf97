package schema

import (
	"slices"
	"strings"
)

// periodPrefix starts the name of an [Index] that represents a MariaDB application-time period
// (PERIOD FOR). It contains a NUL byte, so it cannot collide with a real index name.
const periodPrefix = "PERIOD\x00"

// IsPeriod reports whether ix is not a real index but represents a MariaDB application-time
// period (PERIOD FOR), which makes its two columns NOT NULL.
func (ix *Index) IsPeriod() bool { return strings.HasPrefix(ix.Name, periodPrefix) }

// isPeriod reports whether tokens start a PERIOD FOR clause, not a column named "period".
func isPeriod(tokens []token) bool {
	return startsWith(tokens, "PERIOD", "FOR") || startsWith(tokens, "PERIOD", "IF", "NOT", "EXISTS", "FOR")
}

// periodName returns the name in MariaDB's PERIOD [IF EXISTS] FOR name clause.
func periodName(tokens []token) (name string, ok bool) {
	if !startsWith(tokens, "PERIOD") {
		return "", false
	}
	if tokens = afterExists(tokens[1:]); !startsWith(tokens, "FOR") || len(tokens) < 2 || !tokens[1].isName() {
		return "", false
	}
	return tokens[1].text, true
}

// readPeriod parses MariaDB's PERIOD [IF NOT EXISTS] FOR name (start, end) and adds it to
// r.periods. PERIOD FOR SYSTEM_TIME only sets r.period, because it just names the ROW START and
// ROW END columns of a system-versioned table.
func (r *rewriter) readPeriod(tokens []token) error {
	rest := afterExists(tokens[1:])[1:] // the tokens after FOR
	if startsWith(rest, "SYSTEM_TIME") {
		r.period = true
		return nil
	}
	if len(rest) != 6 || !rest[0].isName() || !rest[1].is("(") || !rest[2].isName() || !rest[3].is(",") || !rest[4].isName() {
		return errSyntax
	}
	r.periods = append(r.periods, Index{Name: periodPrefix + rest[0].text, Columns: []string{rest[2].text, rest[4].text}})
	return nil
}

// dropPeriods applies MariaDB's DROP PERIOD: it removes the named application-time periods and
// leaves their columns unchanged.
func (t *Table) dropPeriods(names []string) {
	for _, name := range names {
		if i := t.findIndex(periodPrefix + name); i >= 0 {
			t.Indexes = slices.Delete(t.Indexes, i, i+1)
		}
	}
}
