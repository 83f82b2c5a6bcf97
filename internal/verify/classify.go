package verify

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
)

// equal reports whether the row and the records agree after all.
func (o *observation) equal() bool {
	if o.row == nil {
		return len(o.live) == 0
	}
	return len(o.rowRecords()) == 1 && o.before.countLive() == 1 && o.result.Outcome == compare.Equal && !o.truncated
}

// unchanged reports whether the row and the records are those of the previous join.
func (o *observation) unchanged() bool {
	return len(o.live) == o.before.countLive() && o.before.hasRow == (o.row != nil) &&
		(o.row == nil || o.row.values == o.before.row.values)
}

// confirmed reports whether concurrent changes cannot explain the difference.
func (o *observation) confirmed() bool { return o.before.settled && o.unchanged() }

// isDeleted reports whether the key has no row, and its last records are deletes with hidden values.
func (o *observation) isDeleted() bool {
	return o.row == nil && len(o.live) > 0 && len(o.rowRecords()) == 0
}

// circumstances contains the facts about an output that affect the outcome of its findings.
type circumstances struct {
	missingUnknown, extraUnknown string // see compare.Output
	missingCause, extraCause     string
	expired                      bool // retention may have deleted the last record of a key
	snapshotting                 bool
	retainsKeys                  bool // see compare.Output
	repairsOmitted               bool // a repair publishes rows despite missingUnknown
	unattended                   bool
}

// verdict is the outcome of an observation.
type verdict struct {
	outcome    Outcome
	reason     string
	repairable bool
	weight     weight
}

func (c circumstances) classify(o *observation) verdict {
	switch live := o.rowRecords(); {
	case !o.confirmed():
		return verdict{Unknown, "the key changed during every recheck; run the command again", false, inconclusive}
	case o.isDeleted() && o.hidden.Outcome == compare.Outdated:
		return verdict{Outdated, o.hidden.Reason, true, inconclusive}
	case o.isDeleted():
		return verdict{Different, o.hidden.Reason, true, difference}
	case o.hidden.Outcome != compare.Equal && c.extraUnknown != "":
		return verdict{Unknown, o.hidden.Reason + "; " + c.extraUnknown, false, c.weighExtra(filteredKey)}
	case o.row == nil && c.extraUnknown != "":
		return verdict{Unknown, c.extraUnknown, false, c.weighExtra(filteredKey)}
	case o.row == nil:
		return verdict{Extra, c.extraCause, true, c.weighExtra(difference)}
	case len(live) > 1:
		if slices.ContainsFunc(live, func(r *record) bool { return r.Partition != live[0].Partition }) {
			return verdict{Duplicate, "the key is live on several partitions", false, difference}
		}
		return verdict{Duplicate, "the key is live in several encodings", false, difference}
	case c.snapshotting:
		return verdict{Unknown, "a snapshot of the table is pending or running", false, inconclusive}
	case o.truncated:
		return verdict{Missing, "a truncate follows the key's last record", true, difference}
	case len(live) == 1 && o.result.Outcome == compare.Outdated:
		return verdict{Outdated, o.result.Reason, true, inconclusive}
	case len(live) == 1 && o.result.Outcome == compare.Unknown:
		return verdict{Unknown, o.result.Reason, true, inconclusive}
	case len(live) == 1 && len(o.live) > 1 && o.result.Outcome == compare.Equal:
		return verdict{Unknown, "an old delete of the key, in another partition or encoding, may contain a hidden value", false, strandedDelete}
	case len(live) == 1:
		return verdict{Different, o.result.Reason, true, difference}
	case len(o.before.last) > 0:
		return verdict{Missing, "the key's last record is a delete", true, difference}
	case c.missingUnknown != "":
		return verdict{Unknown, c.missingUnknown, c.repairsOmitted, omittedRow}
	case c.expired:
		return verdict{Unknown, "retention may have deleted the key's record", !c.unattended, expiredRow}
	}
	return verdict{Missing, c.missingCause, true, difference}
}

func (c circumstances) weighExtra(unlessRetained weight) weight {
	if c.retainsKeys {
		return retainedKey
	}
	return unlessRetained
}

// mayHaveExpired reports whether retention may have deleted records. Compaction also advances the
// start offsets, but it keeps the last record of each key.
func mayHaveExpired(info topic.Info) bool {
	unlimited := !strings.Contains(info.Policy, "delete") || info.Retention < 0 && info.RetentionBytes < 0
	onlyCompacted := strings.Contains(info.Policy, "compact") && unlimited
	return cmp.Or(info.Start...) > 0 && !onlyCompacted
}
