package incremental

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"

	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/server/generated"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/snapshot"
	"cdcd/source"
)

// maxRepairRows limits the rows of one repair. A key has several rows if its columns are not unique.
const maxRepairRows = 4 * repair.MaxKeys

// maxRepairBytes ends a request that exceeds [repair.BatchKeys], because records can be many times as large as
// their rows. The other keys are retried.
const maxRepairBytes = 2 * maxChunkBytes

// innoDBOption matches the engine in SHOW CREATE TABLE. Comments with options such as TABLESPACE may precede it.
var innoDBOption = regexp.MustCompile(`\n\)( +/\*.*?\*/)* +ENGINE=InnoDB\b`)

// errNotInnoDB rejects the engines that READ UNCOMMITTED does not cover; see [repairJob]. For
// example, MyISAM hides a concurrent insert from both reads.
var errNotInnoDB = errors.New("a repair requires an InnoDB table; use cdcd snapshot --blocking instead")

// repairJob determines the state of some keys at a position of the stream:
//
//  1. The stream starts to record which of the keys change.
//  2. The rows are read twice: first with uncommitted changes, and then without.
//  3. The stream passes the end of the binlog as of after the reads.
//  4. The stream emits the keys that have not changed, and whose two reads are equal. Both
//     conditions ignore changes that do not affect the output.
//
// The server sends a transaction to the stream before queries can see it, so the second read may
// lack a change that was published before step 1. Such a transaction still holds its row locks, so
// the first read contains its change. Unlike a chunk, a repair therefore needs no GTIDs or watermarks,
// and a prepared XA transaction delays only its own keys.
type repairJob struct {
	request  repair.Request
	table    *schema.Table
	output   string
	encoder  *format.Encoder
	columns  []int
	compared []int // the columns on which the output depends
	keys     *snapshot.KeySet
	lookup   *snapshot.ChunkReader
	indexes  [][]int // for each key of the request, the KeySet.Index of its distinct tuples

	appendTombstone func(*format.Batch) error // see [pipeline.Repair]

	// The stream reads these fields after step 3.
	encoded *pipeline.Repair
	skipped []bool // by index in the request

	// Only the stream uses these fields.
	changed []bool          // by KeySet.Index
	stale   bool            // any key may have changed
	stream  snapshot.Output // identifies the updates that the output does not receive
}

func (j *repairJob) parseKeys(wholeFloats bool) (err error) {
	for _, name := range j.request.Columns {
		j.columns = append(j.columns, j.table.Column(name))
	}
	var tuples [][]event.Value
	for _, k := range j.request.Keys {
		if n := len(k.Before); n != 0 && n != len(j.table.Columns) {
			return fmt.Errorf("\"before\" in the repair request has %d values for %d columns of the table", n, len(j.table.Columns))
		}
		tuples = append(tuples, k.Tuples...)
	}
	if j.keys, err = snapshot.NewKeySet(j.table, j.columns, tuples); err != nil {
		return err
	}
	j.changed = make([]bool, len(tuples))
	row := make([]event.Value, len(j.table.Columns))
	for _, k := range j.request.Keys {
		var indexes []int
		for _, tuple := range k.Tuples {
			fillKey(row, j.columns, tuple)
			indexes = append(indexes, j.keys.Index(row))
		}
		slices.Sort(indexes)
		j.indexes = append(j.indexes, slices.Compact(indexes))
	}
	if j.lookup, err = snapshot.NewLookup(j.keys); err == nil && wholeFloats {
		j.lookup, err = j.lookup.WithFloats()
	}
	return err
}

func (j *repairJob) readRows(ctx context.Context, s *source.Server, flavor event.Flavor, sameTable func(*schema.Table, string) (bool, error)) (uncommitted, committed *snapshot.KeyedRows, err error) {
	checkTable := func(t *schema.Table, create string) (bool, error) {
		if !innoDBOption.MatchString(create) { // t.Engine may be an assumed default
			return false, errNotInnoDB
		}
		return sameTable(t, create)
	}
	read := func(isolation string) (*snapshot.KeyedRows, error) {
		for _, statement := range []string{"SET TRANSACTION ISOLATION LEVEL " + isolation, "START TRANSACTION READ ONLY"} {
			if _, err := s.Query(ctx, statement); err != nil {
				return nil, err
			}
		}
		view := source.SnapshotSession{Server: s}
		create, err := lockDefinition(ctx, view, j.table, checkTable)
		if err != nil {
			return nil, err
		}
		volatile := generated.Analyze(j.table, create).Volatile // two reads of these columns may never be equal
		j.compared = slices.DeleteFunc(j.compared, func(i int) bool { return slices.Contains(volatile, i) })
		rows, err := j.lookup.WithFlavor(flavor).WithDefinition(create).ReadKeyed(ctx, view, maxRepairRows, maxChunkBytes)
		if err != nil {
			return nil, err
		}
		return rows, s.Commit(ctx)
	}
	if uncommitted, err = read("READ UNCOMMITTED"); err == nil {
		committed, err = read("READ COMMITTED")
	}
	return uncommitted, committed, err
}

// encodeKeys encodes the keys whose two reads are equal.
func (j *repairJob) encodeKeys(ctx context.Context, uncommitted, committed *snapshot.KeyedRows, meta event.Meta) error {
	j.encoded = &pipeline.Repair{
		Topic: j.request.Topic, Table: j.table, RowPlan: sync.OnceValues(j.rowPlan), DeletePlan: sync.OnceValues(j.deletePlan),
		DeleteOnly: j.request.DeleteOnly, AppendTombstone: j.appendTombstone,
	}
	published := map[int]bool{}
	for n, k := range j.request.Keys {
		var key pipeline.RepairKey
		isFull := n >= repair.BatchKeys && j.encoded.Size() > maxRepairBytes
		skip := isFull || slices.ContainsFunc(j.indexes[n], func(i int) bool { return published[i] || !committed.EqualIn(uncommitted, i, j.compared) })
		if !skip {
			key = pipeline.RepairKey{Rows: committed.Rows(j.indexes[n], j.output, meta), Record: k.Record}
			lacksRecords := key.Rows == nil || j.output != event.ChangeTopicOnly // a contract's condition can exclude a row
			if lacksRecords && !k.KeepsRecord && (k.Record != nil || k.FollowsBefore) {
				key.Deletes = j.newDeletes(k, meta)
			}
			for _, i := range j.indexes[n] {
				published[i] = key.Rows != nil // a repeated key would bypass the memory limit
			}
		}
		j.skipped = append(j.skipped, skip)
		j.encoded.Add(key)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
	return nil
}

func (e *Stream) isRepairing() bool {
	return slices.ContainsFunc(e.barriers, func(b *pendingBarrier) bool { return b.repair != nil })
}

// trackRows records the keys that a row event changes in the output. j may be nil.
func (j *repairJob) trackRows(r *event.Rows) {
	if j == nil || j.stale || r.Table.ID != j.table.ID {
		return
	}
	if j.stale = r.Table != j.table; j.stale {
		return
	}
	before, after := make([]event.Value, len(r.Table.Columns)), make([]event.Value, len(r.Table.Columns))
	for r = j.stream.CopyRows(r); !j.stale; {
		if more, err := r.Next(before, after); !more || err != nil {
			j.stale = err != nil // the pipeline reports the error
			return
		}
		if j.isDroppedUpdate(r, before, after) {
			continue
		}
		if r.Op != event.Create {
			j.trackImage(before)
		}
		if r.Op != event.Delete {
			j.trackImage(after)
		}
	}
}

// isDroppedUpdate reports whether an update of one of the keys writes no record, so that it does not
// replace the repair. Otherwise a continuously updated row could never be repaired.
func (j *repairJob) isDroppedUpdate(r *event.Rows, before, after []event.Value) bool {
	if r.Op != event.Update {
		return false
	}
	i := j.keys.Index(before)
	return i >= 0 && i == j.keys.Index(after) && j.stream.Ignores(r, before, after)
}

func (j *repairJob) trackImage(row []event.Value) {
	if i := j.keys.Index(row); i >= 0 {
		j.changed[i] = true
	} else if slices.ContainsFunc(j.columns, func(c int) bool { return row[c].Kind == event.Absent || row[c].Kind == event.Default }) {
		j.stale = true
	}
}

// trackDDL marks all keys as changed if a statement affects the table. j may be nil.
func (j *repairJob) trackDDL(ch schema.Change) {
	if j != nil && (ch.ID == j.table.ID || ch.Previous == j.table.ID) {
		j.stale = true
	}
}

// finishRepair returns the state of the unchanged keys.
func (e *Stream) finishRepair(j *repairJob) *pipeline.Repair {
	// A snapshot that read its rows earlier could restore a row whose delete is not in the binlog.
	for _, c := range e.chunks {
		c.stale = c.stale || c.table.ID == j.table.ID
	}
	stale := j.stale || len(e.signals.Blocking) > 0 || e.cfg.Current(j.table.ID) != j.table
	out := j.encoded
	out.FlushState = e.inbox.flush
	for n, indexes := range j.indexes {
		if stale || j.skipped[n] || slices.ContainsFunc(indexes, func(i int) bool { return j.changed[i] }) {
			out.Response.Retry = append(out.Response.Retry, n)
		}
	}
	return out
}

func (j *repairJob) rowPlan() (format.Plan, error) { return j.encoder.Plan(j.table) }

func (j *repairJob) deletePlan() (format.Plan, error) {
	if j.output == event.ChangeTopicOnly {
		return j.rowPlan()
	}
	return j.encoder.ContractDeletePlan(j.table, j.output)
}

// fillKey sets the given columns of a row image, and marks the others as absent.
func fillKey(row []event.Value, columns []int, tuple []event.Value) {
	clear(row)
	for n, i := range columns {
		row[i] = tuple[n]
	}
}
