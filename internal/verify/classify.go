package verify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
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
		(o.row == nil || o.row.values == o.before.row.values || o.scanValues == o.before.row.values)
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
	filtered                     bool // see compare.Output
	retainsKeys                  bool // likewise
	// cascaded holds the names of the columns that a foreign key can change.
	cascaded []string
	// A TRUNCATE has removed the rows of the records before these offsets, and of those before this time.
	truncated     topic.Offsets
	truncatedTime time.Time
}

// verdict is the outcome of an observation.
type verdict struct {
	outcome Outcome
	reason  string
	class   decide.Class
}

func (c *circumstances) classify(o *observation) verdict {
	switch live := o.rowRecords(); {
	case !o.confirmed():
		return verdict{Unknown, "the key changed during every recheck; run the command again", decide.Unsettled}
	case o.isDeleted() && o.hidden.Outcome == compare.Outdated:
		return verdict{Outdated, o.hidden.Reason, decide.Revealing}
	case o.isDeleted():
		return verdict{Different, o.hidden.Reason, decide.Revealing}
	case o.row == nil:
		return c.classifyExtra(o)
	case len(live) > 1:
		if slices.ContainsFunc(live, func(r *record) bool { return r.Partition != live[0].Partition }) {
			return verdict{Duplicate, "the key is live on several partitions", decide.Duplicate}
		}
		return verdict{Duplicate, "the key is live in several encodings", decide.Duplicate}
	case c.snapshotting:
		return verdict{Unknown, "a snapshot of the table is pending or running", decide.Unsettled}
	case o.truncated:
		return verdict{Missing, "a truncate follows the key's last record", decide.Missing}
	case len(live) == 1:
		return c.classifyValues(o)
	case len(o.before.last) > 0:
		return verdict{Missing, "the key's last record is a delete", decide.Missing}
	case c.missingUnknown != "":
		return verdict{Unknown, c.missingUnknown, decide.Omitted}
	case c.expired:
		return verdict{Unknown, "retention may have deleted the key's record", decide.Expired}
	}
	return verdict{Missing, c.missingCause, decide.Missing}
}

// classifyExtra handles a live record without a published row.
func (c *circumstances) classifyExtra(o *observation) verdict {
	unknown := func(reason string, class decide.Class) verdict {
		return verdict{Unknown, strings.TrimPrefix(o.hidden.Reason+"; "+reason, "; "), class}
	}
	const filtered = "a filter may have dropped the last change of this key"
	switch last := o.live[0]; {
	case o.formerKey:
		return verdict{Extra, "the key has other fields than the current keys", decide.FormerKey}
	case o.filtered:
		return unknown(filtered, decide.Retained)
	case c.extraUnknown != "" && c.retainsKeys:
		return unknown(c.extraUnknown, decide.Retained)
	case c.extraUnknown != "", c.filtered && o.lookup == nil:
		return unknown(cmp.Or(c.extraUnknown, filtered), decide.Unattributed)
	case c.retainsKeys:
		return verdict{Extra, c.extraCause, decide.Released}
	case last.precedes(c.truncated), time.UnixMilli(last.raw.Timestamp).Before(c.truncatedTime):
		return verdict{Extra, c.extraCause, decide.Truncated}
	}
	return verdict{Extra, c.extraCause, decide.Extra}
}

// classifyValues handles a row with one live record.
func (c *circumstances) classifyValues(o *observation) verdict {
	r := o.result
	switch isOther := func(d compare.Difference) bool { return !slices.Contains(c.cascaded, d.Column) }; {
	case r.Outcome == compare.Outdated:
		return verdict{Outdated, r.Reason, decide.Outdated}
	case r.Outcome == compare.Unknown && r.Reason == compare.ReasonPlaceholder:
		return verdict{Unknown, r.Reason, decide.Partial}
	case r.Outcome == compare.Unknown:
		return verdict{Unknown, r.Reason, decide.Incomparable}
	case r.Outcome == compare.Equal && len(o.live) > 1:
		return verdict{Unknown, "an old delete of the key, in another partition or encoding, may contain a hidden value", decide.StrandedDelete}
	case len(r.Columns) > 0 && !slices.ContainsFunc(r.Columns, isOther):
		return verdict{Different, r.Reason, decide.Cascaded}
	}
	return verdict{Different, r.Reason, decide.Different}
}

// mayHaveExpired reports whether retention may have deleted records. Compaction also advances the
// start offsets, but it keeps the last record of each key.
func mayHaveExpired(info topic.Info) bool {
	unlimited := !strings.Contains(info.Policy, "delete") || (info.Retention < 0 && info.RetentionBytes < 0)
	onlyCompacted := strings.Contains(info.Policy, "compact") && unlimited
	return cmp.Or(info.Start...) > 0 && !onlyCompacted
}
