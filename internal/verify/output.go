package verify

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
)

// sorterBytes is the buffer of each sorter. At most three are full at the same time.
const sorterBytes = 12 << 20

// outputRun is one attempt to verify an output. It turns observations into a result.
type outputRun struct {
	*verifier
	output  *compare.Output
	table   *databaseTable
	topic   *kafkaTopic
	repairs *repairQueue
	scanned *scanState
	facts   *circumstances // nil until the first finding after each barrier
	result  Result

	undecodable bool // an extra key has a value that the connector does not write
}

// verifyOutput replaces the result if it succeeds. A later call rechecks the same candidates.
func (v *verifier) verifyOutput(ctx context.Context, output *compare.Output, result *Result, repairs *repairQueue) (err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel() // closes the locator's connections
	r := &outputRun{verifier: v, output: output, repairs: repairs}
	if r.table, err = openTable(v.db, output, v.Config.WholeFloats()); err != nil {
		return err
	}
	if r.topic, err = openTopic(ctx, v.Topics, output); err != nil {
		return err
	}
	edited := r.applyEditTime()
	var slots string                                  // identifies the locator's results
	if r.mayLackRows() && len(r.topic.info.End) > 0 { // each such cause can also hide a change of the keys
		if r.table.locator, err = r.topic.newLocator(ctx, output); err != nil {
			return err
		}
		slots = fmt.Sprint(len(r.topic.info.End), r.table.locator.Err() == nil)
	}
	c := &comparison{
		table: r.table, topic: r.topic, meter: &v.meter, bufferBytes: sorterBytes, retryDelay: retryDelay, maxRejections: v.MaxFindings,
		path:     filepath.Join(v.dir, hashStrings(output.Table.ID.Database, output.Table.ID.Name, output.Name)),
		identity: v.workKey + hashStrings(v.Identity, output.Table.SQL(), fmt.Sprint(v.Tables, v.Marked, output.Table.Version, r.topic.info.ID, edited.UnixMilli()), slots, v.db.Info().Position.Server),
		barrier: func(ctx context.Context) error {
			r.facts = nil
			return v.barrier(ctx)
		},
	}
	flags := runFlags{marked: v.Marked, repair: v.Confirm != nil}
	if u := v.Unattended; u != nil {
		c.bufferBytes, c.quota, r.table.pace = unattendedSorterBytes, u.Quota, u.Pace
		flags = runFlags{command: "cdcd verify " + message.ShellWord(v.Config.Name) + " " + message.ShellWord(result.Table)}
	}
	if output.RepairExcluded && (v.Unattended != nil || result.Named && flags == runFlags{}) {
		// The suggested repair would delete the retained keys if it named the table.
		flags.command = "cdcd verify " + message.ShellWord(v.Config.Name)
	}
	if v.Values {
		c.maxValues = v.MaxFindings
	}
	r.scanned = &c.scanned
	r.scanned.Table.Serial, r.scanned.Topic.Serial = v.checkpoint.serial, v.checkpoint.serial // a resumed scan restores its own
	candidates, err := c.findCandidates(ctx)
	if err != nil {
		return err
	}
	defer candidates.Close()
	r.result = Result{
		Table: result.Table, Topic: output.Topic, Named: result.Named, flags: flags,
		Started: r.scanned.Table.Started, Resumed: r.scanned.resumed, Rows: r.scanned.Table.Rows, Records: r.scanned.Topic.Records,
		evidence: evidence{through: min(r.scanned.Table.Serial, r.scanned.Topic.Serial), stranded: r.scanned.Stranded},
	}
	r.result.evidence.irreplaceable = output.RepairRefusal != "" || output.RetainsKeys
	r.result.evidence.hiddenKey = r.topic.comparer.HiddenKeyColumn()
	if output.RepairExcluded && output.RepairRefusal == "" && output.ExtraUnknown == "" {
		r.result.evidence.deleteCommand = "cdcd verify " + message.ShellWord(v.Config.Name) + " " + message.ShellWord(result.Table) + " --repair"
	}
	if r.scanned.Stranded > 0 {
		r.result.evidence.unlocated = r.table.locator.Err()
	}
	if err := c.recheck(ctx, candidates, r.scanned.Topic.Position, func(o *observation) error { return r.addFinding(ctx, o) }); err != nil {
		return err
	}
	r.addKeyless()
	for _, complete := range []func(context.Context) error{r.addDamagedLabels, r.addCollisions, r.assessEffect} {
		if err := complete(ctx); err != nil {
			return err
		}
	}
	*result = r.result
	return nil
}

func (r *outputRun) mayLackRows() bool {
	return slices.ContainsFunc(r.checkpoint.marks[outputID{r.output.Table.ID, r.output.Name}], mayLackRows)
}

// applyEditTime passes the time of a [mark.HidingEdit] to the comparers, and returns it.
func (r *outputRun) applyEditTime() time.Time {
	for _, m := range r.checkpoint.marks[outputID{r.output.Table.ID, r.output.Name}] {
		if m.Cause == mark.HidingEdit {
			r.table.comparer.SetEditTime(m.Time)
			r.topic.comparer.SetEditTime(m.Time)
			return m.Time
		}
	}
	return time.Time{}
}

// findHidden sets o.hidden.
func (r *outputRun) findHidden(ctx context.Context, o *observation) (err error) {
	for _, last := range o.live {
		if err == nil && o.row == nil && o.hidden.Outcome == compare.Equal {
			o.hidden, err = r.topic.comparer.FindHidden(ctx, last.raw)
		}
	}
	if o.hidden.Outcome != compare.Equal || (o.row == nil && len(o.rowRecords()) < len(o.live)) {
		r.result.evidence.revealing++
	}
	return err
}

// addDamagedLabels adds a finding for each published column whose labels the server stores differently.
func (r *outputRun) addDamagedLabels(ctx context.Context) error {
	columns, err := r.table.DamagedLabels(ctx)
	table := r.output.Table
	for _, name := range columns {
		if r.Config.Filter.Column(table.ID, name) || r.Config.Filter.HasContract(table.ID) || slices.Contains(table.Key, table.Column(name)) {
			r.addUnknown("the server stores other labels for column " + name + " than the connector publishes; redefine them in a character set that contains them")
		}
	}
	return err
}

// addUnknown adds a finding without a key, which keeps every mark.
func (r *outputRun) addUnknown(reason string) {
	r.result.Findings = append(r.result.Findings, Finding{Outcome: Unknown, Reason: reason})
	r.result.Counts.Unknown++
	r.result.evidence.counts[inconclusive]++
}

// addKeyless adds a finding for each row that cannot be encoded, and one for all records without a key.
func (r *outputRun) addKeyless() {
	table, topic := &r.scanned.Table, &r.scanned.Topic
	listed := min(int64(len(table.Rejections)), max(0, int64(r.MaxFindings)-(r.result.Counts.Unknown-r.result.Retained)))
	r.result.Findings = append(r.result.Findings, table.Rejections[:listed]...)
	r.result.Unlisted += table.Keyless - listed
	r.result.Counts.Unknown += table.Keyless + topic.Keyless
	r.result.evidence.counts[inconclusive] += table.Keyless
	r.result.evidence.counts[unreadableKey] += topic.Keyless
	if topic.Keyless > 0 {
		reason := fmt.Sprintf("records whose key is null or cannot be decoded: %d", topic.Keyless)
		r.result.Findings = append(r.result.Findings, Finding{Outcome: Unknown, Reason: reason, Records: []Location{topic.LastKeyless}})
	}
}

func (r *outputRun) addFinding(ctx context.Context, o *observation) error {
	if r.facts == nil {
		if err := r.loadCircumstances(ctx); err != nil {
			return err
		}
	}
	if err := r.findHidden(ctx, o); err != nil {
		return err
	}
	v := r.facts.classify(o)
	r.result.evidence.counts[v.weight]++
	r.result.transient = r.result.transient || !o.confirmed() || r.facts.snapshotting
	if r.countFinding(v) <= int64(r.MaxFindings) {
		r.result.Findings = append(r.result.Findings, r.describeFinding(ctx, o, v))
	} else {
		r.result.Unlisted++
	}
	if !v.repairable {
		return nil
	}
	// The row can be deleted before the repair, so a record is always sent with its own key.
	key, targets := o.lookup, o.repairTargets()
	if len(targets) > 0 {
		key = r.table.lookupKey(ctx, targets[0])
	}
	if r.output.RepairRefusal != "" || key == nil {
		r.result.RepairRefused = cmp.Or(r.output.RepairRefusal, r.table.unmappable)
		return nil
	}
	if v.weight == omittedRow {
		r.result.Omitted++
	}
	if v.outcome == Extra {
		r.countDelete(o.live[0])
	}
	if r.result.Repairable++; r.repairs == nil {
		return nil
	}
	return r.repairs.add(ctx, r.output, key, targets, v.outcome == Extra)
}

// countFinding returns the number of findings like v so far. Retained keys count separately, so that
// they cannot displace other unknown keys from the report.
func (r *outputRun) countFinding(v verdict) int64 {
	count := r.result.Counts.counter(v.outcome)
	switch *count++; {
	case v.outcome != Unknown:
		return *count
	case r.output.RepairExcluded && v.weight == retainedKey:
		r.result.Retained++
		return r.result.Retained
	}
	return *count - r.result.Retained
}

func (r *outputRun) countDelete(last *record) {
	if r.output.RepairExcluded {
		r.result.RetainedDeletes++
	}
	r.undecodable = r.undecodable || last.kind == compare.Unreadable && last.raw.Unresolved == ""
	effect := &r.result.Effect
	if written := time.UnixMilli(last.raw.Timestamp); effect.Deletes == 0 || written.Before(effect.Oldest) {
		effect.Oldest = written
	}
	if effect.Deletes++; last.precedes(r.scanned.Truncated) {
		effect.Truncated++
	}
}

func (r *outputRun) describeFinding(ctx context.Context, o *observation, v verdict) Finding {
	f := Finding{Outcome: v.outcome, Key: o.rowKey, Reason: v.reason}
	if o.row == nil {
		f.Key = r.topic.comparer.RecordKey(ctx, o.live[0].raw)
	}
	for _, last := range o.before.last {
		if last.live() || len(o.live) == 0 {
			f.Records = append(f.Records, last.Location)
		}
	}
	for _, d := range slices.Concat(o.result.Columns, o.hidden.Columns) {
		f.Columns = append(f.Columns, Column{Name: d.Column, Table: d.Table, Topic: d.Topic})
	}
	return f
}

func (r *outputRun) loadCircumstances(ctx context.Context) error {
	causes, err := r.table.ExtraKeyCauses(ctx)
	if err != nil {
		return tableError{err}
	}
	if err := r.topic.refreshInfo(ctx); err != nil {
		return err
	}
	r.facts = &circumstances{
		missingUnknown: r.output.MissingUnknown, extraUnknown: r.output.ExtraUnknown, expired: mayHaveExpired(r.topic.info),
		retainsKeys: r.output.RetainsKeys, unattended: r.Unattended != nil,
		repairsOmitted: r.Marked && r.mayLackRows(),
		snapshotting:   r.status.IsSnapshotting(outputID{r.output.Table.ID, r.output.Name}.markOutput()),
	}
	if r.Unattended != nil {
		r.facts.missingUnknown = cmp.Or(r.facts.missingUnknown, r.Unattended.MissingUnknown)
	}
	if r.output.RepairExcluded && !r.deletesRetainedKeys(&r.result) {
		r.facts.extraUnknown = cmp.Or(r.facts.extraUnknown, "kept because of cdcd.repair.exclude.list; to delete the key, repair the table by name, without --marked")
	}
	if r.scanned.Truncated != nil || r.scanned.Table.Rows == 0 {
		causes = append(causes, "TRUNCATE TABLE")
	}
	if r.scanned.Table.Keyless > 0 {
		causes = append(causes, "a row that exists but cannot be encoded")
	}
	if len(causes) > 0 {
		r.facts.extraCause = "likely cause: " + strings.Join(causes, ", or ")
	}
	if len(r.topic.info.End) == 0 {
		r.facts.missingCause = "the topic does not exist"
	}
	return nil
}
