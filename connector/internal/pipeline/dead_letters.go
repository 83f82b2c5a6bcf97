package pipeline

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/schema"
	"cdcd/sink/format"
)

// DeadLetters configures the limits and the reporting of the dead letters that the encoder
// writes.
type DeadLetters struct {
	MaxConsecutive int64
	Oversized      *Oversized
	Logger         *zap.Logger
	Count          func(cause string) // called for each dead letter
}

var errTooManyLetters = problem.New("dead-letter.too-many", "too many consecutive dead letters")

// letterLogInterval is the minimum time between two warnings about dead letters.
const letterLogInterval = time.Minute

// letterRuns counts each table's dead letters since its last published row. The counts are
// committed with the position. A restarted connector therefore stops at the same row, instead of
// skipping another run of rows. A table's change topic and each of its contracts have separate runs.
type letterRuns struct {
	*DeadLetters

	counts []event.TableCount // shared with committed states, so it is copied on write
	total  int64
	reads  int64 // the letters for snapshot rows
	marks  *mark.Recorder
	keys   KeyRepairs // may be nil
	logged time.Time
}

func newLetterRuns(c *Config) letterRuns {
	if c.DeadLetters == nil {
		return letterRuns{total: c.State.DeadLetterTotal, reads: c.State.SnapshotLetters}
	}
	return letterRuns{DeadLetters: c.DeadLetters, counts: c.State.DeadLetters, total: c.State.DeadLetterTotal, reads: c.State.SnapshotLetters, marks: c.Marks, keys: c.Repairs}
}

// checkChunk counts and reports the dead letters of c. It returns an error if they exceed the
// limit. Tombstones and filtered rows do not end a run, because they do not show that the
// table's rows can be encoded.
func (l *letterRuns) checkChunk(c *chunk) error {
	if l.DeadLetters == nil {
		return nil
	}
	var letters []int
	next := 0
	for i := range c.tasks {
		t := &c.tasks[i]
		var ended *format.Topic // the topic of the previous record, if that ended a run
		for ; next < t.end; next++ {
			switch r := &c.batch.Records[next]; {
			case r.Rejection != 0:
				letter := parseLetter(c, next)
				if err := l.extendRun(t.rows.Table.ID, letter.Contract); err != nil {
					return fmt.Errorf("%s: %w; fix the cause, or raise the limit: %s", describeRows(t.rows), err, letter.Reason)
				}
				ended, letters = nil, append(letters, next)
			case len(l.counts) > 0 && r.Topic != ended && r.ValueLen >= 0 && t.rows != nil && t.rows.Op != event.Truncate:
				l.endRun(t.rows.Table.ID, r)
				ended = r.Topic
			}
		}
	}
	l.report(c, letters)
	return nil
}

func indexOfCount(counts []event.TableCount, table schema.ID, contract string) int {
	return slices.IndexFunc(counts, func(c event.TableCount) bool { return c.Table == table && c.Contract == contract })
}

// extendRun counts a dead letter. The limit also applies to the number of tables in a run, which
// bounds the state and detects a fault that affects many small tables.
func (l *letterRuns) extendRun(table schema.ID, contract string) error {
	counts, i := slices.Clone(l.counts), indexOfCount(l.counts, table, contract)
	if i < 0 {
		i, counts = len(counts), append(counts, event.TableCount{Table: table, Contract: contract})
	}
	counts[i].Events++
	switch {
	case counts[i].Events > l.MaxConsecutive:
		return fmt.Errorf("%w: the table exceeds cdcd.dead.letter.max.consecutive=%d", errTooManyLetters, l.MaxConsecutive)
	case int64(len(counts)) > l.MaxConsecutive:
		return fmt.Errorf("%w: the number of tables whose last row was rejected exceeds cdcd.dead.letter.max.consecutive=%d", errTooManyLetters, l.MaxConsecutive)
	}
	l.counts = counts
	return nil
}

func (l *letterRuns) endRun(table schema.ID, published *format.Record) {
	contract := ""
	if published.Contract {
		contract = published.Topic.Name
	}
	if i := indexOfCount(l.counts, table, contract); i >= 0 {
		l.counts = slices.Concat(l.counts[:i], l.counts[i+1:])
	}
}

func (l *letterRuns) report(c *chunk, letters []int) {
	for _, i := range letters {
		l.Count(c.batch.Records[i].Rejection.String())
		l.total++
		rows := c.rowsOfRecord(i)
		if rows.Op == event.Read {
			l.reads++
		}
		l.mark(c, i, rows)
	}
	if len(letters) > 0 && time.Since(l.logged) >= letterLogInterval {
		l.logged = time.Now()
		first := letters[0]
		l.Logger.Warn("row skipped and reported in the dead letter topic; list the rows with cdcd dead-letters", zap.String("topic", c.batch.Records[first].Topic.Name),
			zap.String("at", describeRows(c.rowsOfRecord(first))), zap.String("reason", parseLetter(c, first).Reason))
	}
}

// collectKeys makes the encoder add the change of each dead letter to c.letters. Workers may call it.
func (l *letterRuns) collectKeys(c *chunk) {
	if l.keys != nil && c.letters == nil {
		c.letters = map[int]rowimage.Change{}
		c.onDeadLetter = func(record int, before, after []event.Value) { c.letters[record] = rowimage.NewRejected(before, after) }
	}
	c.batch.OnDeadLetter = c.onDeadLetter
}

// mark marks the output of the dead letter in record i, and requests the repair of its key if that suffices.
func (l *letterRuns) mark(c *chunk, i int, rows *event.Rows) {
	const text = "a row became a dead letter; fix its cause before a repair"
	letter := parseLetter(c, i)
	cause := mark.Cause{Reason: mark.Skipped, Outputs: []mark.Output{{Table: rows.Table.ID, Contract: letter.Contract}}, Position: txnIDOf(rows), Recurs: true}
	switch change, known := c.letters[i]; {
	case !known, rows.Partial && letter.Contract != "": // the row may have left the contract
		l.marks.Add(cause, text)
	case change.After != nil:
		l.keys.Claim(cause, text, rows.Table, change)
	case letter.Cause == "size" && c.hasTombstoneAfter(i): // after another cause, it may be in another partition
		l.keys.Claim(cause, text, rows.Table)
	default:
		l.marks.Add(cause, text)
	}
}

// hasTombstoneAfter reports whether the next record is the tombstone of the delete that record i rejects.
func (c *chunk) hasTombstoneAfter(i int) bool {
	if c.rowsOfRecord(i+1) != c.rowsOfRecord(i) {
		return false
	}
	letter, next := &c.batch.Records[i], &c.batch.Records[i+1]
	return next.Rejection == 0 && next.Role() == 't' && next.Row == letter.Row && next.Contract == letter.Contract
}

// letterFields holds the fields of a dead letter that the pipeline reads.
type letterFields struct {
	Cause    string `json:"cause"`
	Reason   string `json:"reason"`
	Contract string `json:"contract"` // the published topic; "" for a change topic
}

func parseLetter(c *chunk, record int) (letter letterFields) {
	_ = json.Unmarshal(c.batch.Value(record), &letter) // the encoder wrote valid JSON
	return letter
}
