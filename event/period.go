package event

import "errors"

// Period holds the indexes of the ROW START and ROW END columns of a MariaDB system-versioned
// table, in either order. The order does not matter: only ROW END can hold the maximum
// TIMESTAMP, which marks a row as current.
type Period [2]int

// The maximum TIMESTAMP(6) values, in microseconds since the epoch. Tables created before an
// upgrade to MariaDB 11.5 may keep the smaller one.
const (
	maxTimestamp31 = 1<<31*1_000_000 - 1 // 2038-01-19 03:14:07.999999
	maxTimestamp32 = 1<<32*1_000_000 - 1 // 2106-02-07 06:28:15.999999, with MariaDB 11.5 and later
)

// errNoPeriod means that a row image does not show whether the row is current or historical.
var errNoPeriod = errors.New("the row image of a system-versioned table lacks the row end column; set binlog_row_image=FULL for all sessions")

// Shown returns the effect of a row change on the rows that a plain SELECT returns, or 0 if it
// has none. It differs from r.Op only for system-versioned tables: MariaDB logs a DELETE as an
// update of the row end column, and also logs inserts and deletes of history rows.
func (r *Rows) Shown(before, after []Value) (Op, error) {
	if r.Period == nil {
		return r.Op, nil
	}
	wasCurrent, nowCurrent := false, false
	var err error
	if r.Op != Create {
		wasCurrent, err = r.Period.isCurrent(before)
	}
	if r.Op != Delete && err == nil {
		nowCurrent, err = r.Period.isCurrent(after)
	}
	switch {
	case err != nil:
		return 0, err
	case wasCurrent && nowCurrent:
		return Update, nil
	case wasCurrent:
		return Delete, nil
	case nowCurrent:
		return Create, nil
	}
	return 0, nil
}

// isCurrent reports whether a row of a system-versioned table is current rather than
// historical. A partial row image may omit ROW START. If the image has only one period column,
// that column is ROW END, because every unique key includes ROW END.
func (p *Period) isCurrent(row []Value) (bool, error) {
	known := false
	for _, column := range p {
		v := &row[column]
		if v.Kind != Timestamp {
			continue
		}
		if v.Num == maxTimestamp31 || v.Num == maxTimestamp32 {
			return true, nil
		}
		known = true
	}
	if !known {
		return false, errNoPeriod
	}
	return false, nil
}
