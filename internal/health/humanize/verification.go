package humanize

import (
	"math"

	"cdcd/internal/health/status"
	"cdcd/internal/verify/repair"
)

// VerificationProgress describes a running verification, such as "shop.orders: reading, 40%, 2m left".
func VerificationProgress(p *status.VerificationProgress) string {
	text := p.Output.String() + ": " + p.Step
	if p.Total > 0 {
		text += ", " + Count(min(99, 100*p.Done/p.Total)) + "%"
	} else if p.Done > 0 {
		text += ", " + Count(p.Done) + " done"
	}
	if p.SecondsLeft > 0 {
		text += ", " + Duration(math.Ceil(p.SecondsLeft)) + " left"
	}
	return text
}

// VerificationNotes returns a line for each of an output's waiting repair, error, reason, absent rows and retained keys.
func VerificationNotes(v status.Verification) (lines []string) {
	if v.Wait != nil {
		lines = append(lines, "The repair waits for approval: "+v.Wait.Reason, RepairEffect(v.Wait))
	}
	if v.Error != "" {
		lines = append(lines, "The last attempt failed: "+v.Error)
	}
	if v.Reason != "" {
		lines = append(lines, "Last verification: "+v.Reason)
	}
	if v.Absent > 0 {
		lines = append(lines, "Not compared: "+Plural(int(v.Absent), "row")+" without a record, which may have expired or been omitted.")
	}
	if v.Retained > 0 {
		lines = append(lines, "Retained: "+Plural(int(v.Retained), "key")+" whose row is gone or filtered out, because of cdcd.repair.exclude.list or a filter.")
	}
	return lines
}

// RepairEffect returns a sentence with the counts of a waiting repair.
func RepairEffect(w *status.RepairWait) string {
	return "It would " + Plan(w.Counts()) + ". The topic has " + Plural(int(w.LiveKeys), "key") + "."
}

// Plan describes the keys of a repair, as in "delete 1 key, add 2 and overwrite 0".
func Plan(p repair.Plan) string {
	text := "delete " + Plural(int(p.Deletes), "key") + ", add " + Count(p.Adds)
	if p.Absent > 0 {
		text += " (" + Count(p.Absent) + " of which may have expired or been omitted on purpose)"
	}
	return text + " and overwrite " + Count(p.Overwrites)
}
