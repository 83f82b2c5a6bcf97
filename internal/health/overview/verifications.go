package overview

import (
	"cmp"
	"context"
	"slices"
	"time"

	"cdcd/internal/base/panics"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/verify/repair"
)

const (
	maxListedOutputs = 50
	// outputCost extends the lifetime of a list for each output, because the node sends them all.
	outputCost = time.Millisecond
)

// minOverdue keeps a short interval from causing a warning during every long run. The alert
// CdcdVerificationOverdue uses the same value.
const minOverdue = 10 * time.Minute

// VerificationProblem returns the warning about a connector's verifications, or "". s may be nil.
func VerificationProblem(s *status.VerificationSummary) string {
	_, text := describeVerifications(s)
	return text
}

func describeVerifications(s *status.VerificationSummary) (problem.Code, string) {
	switch {
	case s == nil:
	case s.Waiting == 1:
		return "verify.approval", s.Problem
	case s.Waiting > 1:
		return "verify.approval", humanize.Plural(s.Waiting, "repair") + " are waiting: " + s.Problem
	case s.Failing > 0:
		return "verify.failing", "verifications are failing (" + humanize.Plural(s.Failing, "topic") + "): " + s.Problem
	case s.OverdueSeconds > s.IntervalSeconds && s.OverdueSeconds >= minOverdue.Seconds():
		return "verify.overdue", "a scheduled verification is overdue by " + humanize.Duration(s.OverdueSeconds)
	}
	return "", ""
}

// describeMarks requires a connector with marks.
func (o observation) describeMarks() (problem.Code, string) {
	if valueOrZero(o.run.Verification).Repairing {
		return "verify.repairing", humanize.Marks(o.Marks) + "; cdcd is repairing them"
	}
	return "mark.present", humanize.Marks(o.Marks)
}

// verificationCache holds a connector's most urgent verifications.
type verificationCache struct {
	list    status.Verifications
	fetched time.Time
	key     verificationKey
}

// verificationKey holds the facts whose change makes a cached list obsolete.
type verificationKey struct {
	version          uint64 // the board's version
	node             string
	waiting, failing int
}

// refreshVerifications asks the connector's node, or this node if it has none. A failure keeps the
// previous list.
func (b *Board) refreshVerifications(ctx context.Context, c *verificationCache, r *reading, o observation, lifetime time.Duration) {
	summary := valueOrZero(o.run.Verification)
	key := verificationKey{r.version, cmp.Or(o.Node, r.view.Node), summary.Waiting, summary.Failing}
	if c.key == key && time.Since(c.fetched) < min(lifetime+time.Duration(c.list.Omitted)*outputCost, maxActivityLifetime) {
		return
	}
	list, err := b.fetchVerifications(ctx, key.node, o.name)
	c.fetched, c.key = time.Now(), key
	if err != nil {
		c.list.Error = err.Error()
		return
	}
	slices.SortStableFunc(list.Outputs, func(a, b status.Verification) int { return cmp.Compare(rankVerification(a), rankVerification(b)) })
	listed := min(len(list.Outputs), maxListedOutputs)
	c.list = status.Verifications{Summary: list.VerificationSummary, Outputs: slices.Clone(list.Outputs[:listed]), Omitted: len(list.Outputs) - listed}
}

func (b *Board) fetchVerifications(ctx context.Context, node, name string) (_ status.VerificationList, err error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), activityTimeout)
	defer cancel()
	defer panics.Recover(ctx, &err) // the local node responds in this goroutine
	return b.cluster.Verifications(ctx, node, name)
}

// rankVerification returns a lower number for an output that needs more attention.
func rankVerification(v status.Verification) int {
	return slices.Index([]bool{
		v.Wait != nil, v.Error != "", v.Verdict == repair.Different, v.Verdict != "" && !v.Verdict.IsEqual(), v.Queued, v.Verdict != "", true,
	}, true)
}
