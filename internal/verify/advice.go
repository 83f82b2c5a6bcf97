package verify

import (
	"slices"
	"strings"

	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
)

const (
	laterCause     = "the topic was marked after the verification began"
	causeAfterScan = laterCause + "; run the command again"
)

// runFlags holds the flags of a run that its advice must not repeat.
type runFlags struct {
	marked, unverified, repair bool

	// These fields hold the arguments of cdcd verify.
	command   []string // set if the reader has not run the command
	named     []string // with the table's name
	suggested []string // for a reader who has run none
}

// forStatus returns the flags for a reader of the stored result.
func (f runFlags) forStatus() runFlags { return runFlags{command: f.suggested, named: f.named} }

func (v *verifier) newRunFlags(output *compare.Output, result *Result) runFlags {
	all := []string{v.Config.Name}
	f := runFlags{named: []string{v.Config.Name, result.Table}}
	f.suggested = f.named
	if output.RepairExcluded {
		f.suggested = all // the suggested repair would delete the retained keys if it named the table
	}
	if v.Unattended != nil {
		f.command = f.suggested
		return f
	}
	f.marked, f.unverified, f.repair = v.Marked, v.Unverified, v.Confirm != nil
	if output.RepairExcluded && result.Named && !f.marked && !f.unverified && !f.repair {
		f.command = all
	}
	return f
}

// adviseRun returns the advice to run the command with --repair, and optionally --marked.
func (f runFlags) adviseRun(marked bool) string {
	var missing string
	if marked && !f.marked {
		missing += " --marked"
	}
	if !f.repair {
		missing += " --repair"
	}
	switch {
	case marked && f.unverified: // the two flags exclude each other
		return "run " + message.Command("verify", "--marked --repair", f.named...)
	case f.command != nil:
		return "run " + message.Command("verify", strings.TrimSpace(missing), f.command...)
	case missing == "":
		return "run the command again"
	}
	return "run the command with" + missing
}

// advise returns a reason with the next step.
func (r *Result) advise(reason string, remedy decide.Remedy, flags runFlags) string {
	switch remedy {
	case decide.Repair:
		return reason + "; " + flags.adviseRun(flags.unverified && r.SetsMark()) // --unverified omits a marked topic
	case decide.RepairAll:
		return reason + "; " + flags.adviseRun(true) + " to publish them, or dismiss the mark"
	case decide.DeleteExtra:
		return reason + "; to delete all keys without a row, run " + message.Command("verify", "--marked --repair --delete-extra", flags.named...)
	case decide.Rebuild:
		if r.situation.Topic.Irreplaceable {
			return reason + "; move the consumers to a new topic, or dismiss the mark"
		}
		return reason + "; rebuild the topic (see docs/guides/marks.md), or dismiss the mark"
	case decide.Inspect:
		if flags.command != nil {
			return reason + "; to list the keys, run " + message.Command("verify", "", flags.command...)
		}
	case decide.OtherMeans, decide.Clear:
	}
	return reason
}

// disproves reports whether r shows that the topic lacks the damage of m, when the comparison began.
func (r *Result) disproves(m mark.Mark) bool {
	_, remedy := r.situation.Keeps(m, r.Decision)
	return remedy == decide.Clear && r.Skipped == "" && (r.unlocated == nil || !decide.MayStrandKeys(m))
}

// explainKept returns the reason why r does not clear m, with advice for the reader that flags describes.
func (r *Result) explainKept(m mark.Mark, flags runFlags) string {
	reason, remedy := r.situation.Keeps(m, r.Decision)
	omitted := flags.unverified && m.Reason.IsDamage() // the same command would now omit the topic
	switch {
	case r.Skipped != "":
		return "the topic was not compared; cdcd marks list shows how to end the mark"
	case r.unlocated != nil && decide.MayStrandKeys(m):
		return "cannot check the encoding of the keys: " + r.unlocated.Error()
	case remedy == decide.OtherMeans:
		return reason + "; cdcd marks list shows how to end the mark"
	case omitted && remedy == decide.Repair:
		return reason + "; " + flags.adviseRun(true)
	case remedy != decide.Clear:
		return r.advise(reason, remedy, flags)
	case omitted:
		return laterCause + "; " + flags.adviseRun(true)
	}
	return causeAfterScan
}

// findObstacles covers the given marks, and the one that the run may set.
func (r *Result) findObstacles(marks []mark.Mark) map[mark.Reason]mark.Obstacle {
	found := map[mark.Reason]mark.Obstacle{}
	for _, m := range append(slices.Clip(marks), mark.Mark{Key: mark.Key{Reason: mark.Verify}}) {
		kept, remedy := r.situation.Keeps(m, r.Decision)
		o := r.situation.Obstacle(kept, remedy)
		t, listed := &r.situation.Topic, o.Reason == r.listedRefusal
		switch {
		case !m.Reason.IsDamage():
			if len(marks) > 1 || remedy == decide.Clear || r.SetsMark() || (r.IsTransient() && !r.rewritten) {
				continue
			}
			o = mark.Obstacle{Reason: kept, Remedy: mark.ByDismissal} // another verification would have the same result
			if kept == r.listedRefusal {
				o = m.Obstacle // the refusal may end, as when another connector stops writing
			} else if remedy == decide.Repair && !r.rewritten && r.RepairRefused == "" && m.Altered {
				o = mark.Obstacle{Remedy: mark.ByRepair}
			}
		case o.Reason == "":
			continue
		case o.Remedy == "" && m.Reason == mark.Removed && t.CanDelete && t.Refusal != "" && (t.KeysOnly || !listed):
			o.Remedy = mark.ByDismissal // the mark would otherwise print --delete-extra
		case listed && (o.Remedy != mark.ByDeletes || !t.KeysOnly):
			continue
		case o.Remedy == "" && r.intended: // a snapshot would publish the omitted changes too
			o.Remedy = mark.ByDismissal
		}
		found[m.Reason] = o
	}
	return found
}
