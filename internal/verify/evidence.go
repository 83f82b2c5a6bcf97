package verify

import (
	"slices"

	"cdcd/internal/health/humanize"
	"cdcd/internal/mark"
)

// weight is the meaning of a finding for the marks of its output.
type weight int

const (
	inconclusive   weight = iota // keeps every mark
	difference                   // also sets the mark "verify"
	expiredRow                   // a row without a record, which retention may explain
	omittedRow                   // likewise, for the configuration
	filteredKey                  // a key without a row, whose delete a transform may have dropped or obscured
	unreadableKey                // a record whose key is null or cannot be decoded
	retainedKey                  // a key that is meant to outlive its row; it keeps no mark
	strandedDelete               // a delete with a hidden value, whose row is live in another partition or encoding
	weights
)

// evidence is what the comparison of an output shows about its marks.
type evidence struct {
	through       mark.Serial // the checkpoint that precedes the scan
	counts        [weights]int64
	stranded      int64  // see scanState.Stranded
	unlocated     error  // the reason why that number is invalid
	irreplaceable bool   // a repair could not restore the topic after its deletion
	revealing     int64  // the keys without a row whose records may contain a hidden value
	hiddenKey     string // see [compare.Comparer.HiddenKeyColumn]
	deleteCommand string // deletes the keys that cdcd.repair.exclude.list retains
}

// mayLackRows reports whether the cause of m can leave a row without any record.
func mayLackRows(m mark.Mark) bool {
	return m.KeyChanged || !slices.Contains([]mark.Reason{mark.Values, mark.Removed, mark.Cascade, mark.Verify}, m.Reason)
}

// mayKeepKeys reports whether the cause of m can leave a key without a row.
func mayKeepKeys(m mark.Mark) bool {
	return !m.KeepsKeysValid() && m.Reason != mark.Verify
}

const causeAfterScan = "the topic was marked again after the verification began; run the command again"

// runFlags holds the flags of a run that its advice must not repeat.
type runFlags struct {
	marked, repair bool
	command        string // set if the reader has not run the command
}

// adviseRun returns the advice to run the command with the needed flags that f lacks.
func (f runFlags) adviseRun(needed runFlags) string {
	var missing string
	if needed.marked && !f.marked {
		missing += " --marked"
	}
	if needed.repair && !f.repair {
		missing += " --repair"
	}
	switch {
	case f.command != "":
		return "run " + f.command + missing
	case missing == "":
		return "run the command again"
	}
	return "run the command with" + missing
}

// explainKept returns the reason why r does not clear m, or "".
func (r *Result) explainKept(m mark.Mark) string {
	rebuild := "rebuild the topic (see docs/guides/marks.md), or dismiss the mark"
	if r.evidence.irreplaceable {
		rebuild = "move the consumers to a new topic, or dismiss the mark"
	}
	switch {
	case r.Skipped != "" && m.SnapshotRepairs():
		return "the topic was not compared; take a snapshot, or dismiss the mark"
	case r.Skipped != "" && m.Cause == mark.HidingEdit:
		return "the topic was not compared, and newly hidden values remain in its records; " + rebuild
	case r.Skipped != "":
		return "the topic was not compared; check its consumers, and dismiss the mark"
	case r.evidence.unlocated != nil && mayLackRows(m):
		return "cannot check the encoding of the keys: " + r.evidence.unlocated.Error()
	case r.evidence.stranded > 0 && mayLackRows(m):
		return "later changes will not replace the records of " + humanize.Plural(int(r.evidence.stranded), "row") + ", whose key bytes or partition have changed; " + rebuild
	}
	manual := "fix them by other means, or dismiss the mark"
	if m.KeyChanged {
		manual = rebuild
	}
	remedy := manual
	if r.Repairable > 0 && r.RepairRefused == "" {
		remedy = r.flags.adviseRun(runFlags{repair: true})
	}
	switch n := r.evidence.counts; {
	case n[difference] > 0:
		return "some keys differ; " + remedy
	case n[inconclusive] > 0 && remedy == manual:
		if r.flags.command != "" {
			return "some keys are outdated or unknown; to list them, run " + r.flags.command
		}
		return "some keys are outdated or unknown; see their findings"
	case n[inconclusive] > 0:
		return "some keys are outdated or unknown; " + remedy
	case n[expiredRow]+n[omittedRow] > 0 && mayLackRows(m):
		if r.RepairRefused == "" {
			remedy = r.flags.adviseRun(runFlags{marked: true, repair: true}) + " to publish them, or dismiss the mark"
		}
		return "some rows have no record, and their records may have been lost; " + remedy
	case n[filteredKey] > 0 && mayKeepKeys(m), n[unreadableKey] > 0 && m.KeyChanged:
		return "the keys that cannot be compared may belong to deleted rows; " + manual
	case m.Cause == mark.HidingEdit && r.evidence.explainHidden() != "":
		return r.evidence.explainHidden() + rebuild
	case m.Serial > r.evidence.through:
		return causeAfterScan
	}
	return ""
}

// explainHidden returns the start of a message about hidden values that no repair removes, or "".
func (e *evidence) explainHidden() string {
	switch {
	case e.revealing > 0:
		remedy := "delete those keys, "
		if e.deleteCommand != "" {
			remedy = "delete all retained keys with " + e.deleteCommand + ", "
		}
		return "the topic keeps " + humanize.Plural(int(e.revealing), "removed row") + " whose records may contain hidden values; " + remedy
	case e.counts[strandedDelete] > 0:
		return "old deletes in other partitions or encodings may contain hidden values; "
	case e.counts[unreadableKey] > 0:
		return "records without a usable key may contain hidden values; "
	case e.hiddenKey != "":
		return "the record keys contain the hidden column " + e.hiddenKey + "; set message.key.columns and "
	}
	return ""
}
