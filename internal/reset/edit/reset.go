package edit

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/binlog"
	"cdcd/connector"
	"cdcd/event"
)

// Reset is a request to change a connector's position.
type Reset struct {
	To connector.Target `json:"to"`
}

// Validate implements [Request].
func (r Reset) Validate() error {
	if strings.TrimSpace(string(r.To)) == "" {
		return errors.New("to: want last, kafka, now, a time, a GTID set or file:offset")
	}
	if _, err := r.To.Time(); err != nil && r.To.IsTime() {
		return fmt.Errorf("to %s: %w", r.To, err)
	}
	return nil
}

// Plan implements [Request]. It may read the whole binlog.
func (r Reset) Plan(ctx context.Context, s Stored) (*Change, error) {
	plan, err := s.Plan(ctx, r.To)
	if errors.Is(err, binlog.ErrBadGTID) {
		err = fmt.Errorf("%w; want last, kafka, now, a time such as 2026-12-24T10:00:00Z, a GTID set or file:offset", err)
	}
	if err != nil {
		return nil, fmt.Errorf("reset to %s: %w", r.To, err)
	}
	text := describeReset(s.Offsets(), r.To, plan.State)
	if plan.Summary != "" {
		text = "\n" + plan.Summary + text
	}
	return &Change{
		Before: ListPositions(s.Offsets()), After: findNextStart(s.Offsets().After(plan.State)), Description: event.PrintableLines(text),
		store: func(ctx context.Context) error { return s.Apply(ctx, plan) },
	}, nil
}

// describeReset describes where the connector resumes after the reset, and which records are
// repeated or lost.
func describeReset(s connector.Offsets, to connector.Target, state event.State) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\nAfter the reset the next start %s.\n", findNextStart(s.After(state)).Description)
	fmt.Fprintln(&b, resetWarning(to, state.Schema != 0))
	if s.Unread != nil {
		fmt.Fprintln(&b, "Kafka could not be read. If another deployment has written to the state topic, the next start fails.\n"+
			"In that case, repeat this command when Kafka is available.")
	}
	return b.String()
}

func resetWarning(to connector.Target, provenDefinitions bool) string {
	switch to {
	case connector.ToLast:
		return "Records after the new position are written again. Earlier records that the brokers have lost are not restored."
	case connector.ToKafka:
		return "The position in raft is discarded, and changes after the new position are read again. None is lost, but\n" +
			"those that are already in the data topics are duplicated."
	case connector.ToNow:
		return "Changes between the stored position and the next start are skipped. A snapshot publishes no deletes, so consumers keep the rows\n" +
			"that were deleted meanwhile until you repair the topics.\n" +
			`If you cannot repair them, see "Delete stale rows" in docs/guides/libraries.md before you start the connector.`
	}
	if provenDefinitions {
		return "Changes after the position are written even if they were published before. Unpublished changes before it are skipped."
	}
	return "Rows are decoded with the current table definitions, so the connector stops at rows of a table that was altered\n" +
		"later. Changes after the position are written even if they were published before. Unpublished changes before\n" +
		"it are skipped."
}
