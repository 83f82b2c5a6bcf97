package verify

import (
	"context"

	"cdcd/internal/verify/spill"
)

// pass describes one of the comparisons of an output. The zero value is the first, which plans the repair.
type pass struct {
	repairs *repairQueue // set in the second, which sends the findings instead of a result
	proves  bool         // set in the third, which reports those that remain
}

// addFindings adds the findings among the scan's candidates.
func (r *outputRun) addFindings(ctx context.Context, c *comparison, candidates *spill.Sorter) error {
	position := r.scanned.Topic.Position
	recheck := func(candidates *spill.Sorter) error {
		return c.recheck(ctx, candidates, &position, func(o *observation) error { return r.addFinding(ctx, o) })
	}
	if r.Confirm == nil {
		return recheck(candidates)
	}
	findings, state, err := c.openFindings(r.pass != pass{})
	if err != nil {
		return err
	}
	defer findings.Close()
	switch {
	case r.pass == pass{}:
		r.findings.Sorter = findings
		if err := recheck(candidates); err != nil || findings.Len() == 0 {
			return err
		}
		return findings.Checkpoint(findingsState{position})
	case findings.Len() == 0:
		return recheck(candidates)
	}
	candidates.Close()
	// The rest may read no row, which would otherwise reveal DDL.
	if err := r.table.CheckDefinition(ctx); err != nil {
		return tableError{err}
	}
	if r.proves {
		return c.dropRepaired(ctx, findings, state, &position, recheck)
	}
	return c.sendWrites(ctx, findings, recheck, func(finding *candidate, w *write) error {
		r.unchecked++
		return r.repairs.add(ctx, r.output, w.lookup, w.liveRecords(finding), w.class, true)
	})
}

// storeFinding omits the write if the key must be rechecked: a delete needs the old row, and a legacy connector
// would delete the key of a row that has disappeared.
func (r *outputRun) storeFinding(o *observation, w write, targets []*record) error {
	if len(targets) == 1 {
		w.key = targets[0].raw.Key
	}
	if o.row != nil && o.confirmed() {
		o.before.row.values = o.scanValues
	}
	if w.lookup != nil && o.row != nil && (len(targets) == 0 || len(w.key) > 0) && !r.isLegacy() {
		o.before.write = w.append(nil)
	}
	return r.findings.write(o.before.append(r.findings.buf[:0]))
}
