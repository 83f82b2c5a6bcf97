package binlog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog/internal/witness"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
)

// compareWithArchive reports whether the archive proves that the server's purged history is that of t.last.
// It fails only if ctx ends, because the stream does not need the archive.
func (t *Tailer) compareWithArchive(ctx context.Context) (confirmed bool, _ error) {
	if t.cfg.Archive == nil || t.last.GTIDs == nil {
		return false, nil
	}
	limited, cancel := context.WithTimeout(ctx, witnessTimeout)
	defer cancel()
	switch confirmed, err := t.compareWithRanges(limited); {
	case err == nil:
		return confirmed, nil
	case ctx.Err() != nil: // the caller may call Next again
		return false, fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err))
	default:
		t.cfg.Logger.Warn("cannot compare the position with the binlog archive", zap.Error(err))
		return false, nil
	}
}

// compareWithRanges looks for a range that has a witness of t.last, and ends in a file that the server
// still has. A single dump has read that range, so its transactions were in the same binlog as that file.
// Every other copy of a witness must also match, because a restore may have affected only its source.
func (t *Tailer) compareWithRanges(ctx context.Context) (confirmed bool, _ error) {
	catalog, err := t.cfg.Archive.List(ctx)
	if err != nil {
		return false, err
	}
	server, err := inspectHistory(ctx, t.cfg)
	if err != nil {
		return false, err
	}
	for _, r := range slices.Backward(catalog.Ranges()) {
		results, err := t.findWitnesses(ctx, r, server.tolerance)
		if err == nil && !confirmed && allMatch(results) {
			confirmed, err = hasSameFile(ctx, t.cfg, r.Last.End)
		}
		if err != nil || slices.ContainsFunc(results, failsToMatch) {
			return false, err
		}
	}
	return confirmed, nil
}

// checkArchivedWitnesses verifies t.last against the timeline in which a detour begins, as a dump verifies it
// against the server. The position may be from an earlier timeline, whose GTIDs a restored primary has reused.
func (t *Tailer) checkArchivedWitnesses(ctx context.Context) error {
	d := t.detour
	if d.entered || t.last.GTIDs == nil || slices.Contains(d.checkedTimelines, d.chain.Timeline) {
		return nil
	}
	own, earlier, err := t.findCopies(ctx)
	if err != nil {
		return err
	}
	at, differs := t.last, false
	at.Flavor = t.cfg.Flavor
	for _, w := range own {
		if !w.differs || hasMatch(own, w.want) {
			continue
		}
		// Without commit times, dropped rows can also make a copy differ, so the original is needed as proof.
		isProven := (w.want.Micros != 0 && w.logged.Micros != 0) || (w.sameFilter && hasMatch(earlier, w.want))
		// A rewound position has the witnesses of the server's end, which may be in a later timeline.
		if isProven && !isAhead(event.Position{Flavor: at.Flavor, GTIDs: event.GTIDText(w.want.GTID)}, at) {
			return fmt.Errorf("GTID %s identifies another transaction in the archive: %w", w.want.GTID, binlogResetError(t.last))
		}
		differs = true
	}
	mayBeEarlier := d.catalog.IsTrimmed() || slices.ContainsFunc(d.catalog.Ranges(), d.isEarlierTimeline)
	if differs || (t.uncompared && mayBeEarlier && !allMatch(own)) {
		t.doubtSeam()
	}
	// A mark interrupts Next for a commit, so repeating it would keep the chain from opening.
	d.checkedTimelines = append(d.checkedTimelines, d.chain.Timeline)
	return nil
}

func (d *detour) isEarlierTimeline(r archive.Range) bool {
	return r.First.Timeline != d.chain.Timeline && r.First.Name.Chain.Number <= d.chain.Name.Chain.Number
}

// findCopies compares the witnesses of t.last with the open timeline, and with the ranges of earlier ones that
// have the open chain's filter.
func (t *Tailer) findCopies(ctx context.Context) (own, earlier []witnessSearch, _ error) {
	if len(witness.Parse(t.last.Fingerprint).Txns) == 0 {
		return nil, nil, nil
	}
	server, err := inspectHistory(ctx, t.cfg)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", errConnectionLost, problem.Quote(err)) // refreshServer reports a permanent cause
	}
	d := t.detour
	for _, r := range d.catalog.Ranges() {
		isOwn, sameFilter := r.First.Timeline == d.chain.Timeline, r.First.SameFilter(d.chain.Origin)
		if !isOwn && (!sameFilter || !d.isEarlierTimeline(r)) {
			continue
		}
		found, err := t.findWitnesses(ctx, r, server.tolerance)
		if err != nil && (Retryable(err) || ctx.Err() != nil) { // the stream may not need an unreadable segment
			return nil, nil, err
		}
		for _, w := range found {
			w.sameFilter = sameFilter
			if isOwn {
				own = append(own, w)
			} else {
				earlier = append(earlier, w)
			}
		}
	}
	return own, earlier, nil
}

func hasMatch(results []witnessSearch, want witness.Txn) bool {
	return slices.ContainsFunc(results, func(w witnessSearch) bool { return w.matches && w.want.GTID == want.GTID })
}

// findWitnesses compares the witnesses of t.last with a range. It omits those that the range lacks.
func (t *Tailer) findWitnesses(ctx context.Context, r archive.Range, tolerance witness.Tolerance) (results []witnessSearch, _ error) {
	for _, want := range witness.Parse(t.last.Fingerprint).Txns {
		target := event.Position{Flavor: t.cfg.Flavor, GTIDs: event.GTIDText(want.GTID)}
		if !t.cfg.isCompared(&want) || !isAhead(target, r.First.Start) {
			continue
		}
		want.Kind = min(want.Kind, witness.Uncaptured) // the range may have another filter
		found := witnessSearch{want: want, tolerance: tolerance}
		if err := t.searchArchive(ctx, r, &found); err != nil {
			return results, err
		}
		if isFound(found) {
			results = append(results, found)
		}
	}
	return results, nil
}

// hasSameFile reports whether the server still has the binlog file from which p was read.
func hasSameFile(ctx context.Context, cfg Config, p event.Position) (bool, error) {
	f, ok := parseFingerprint(p, cfg.Server)
	if !ok || f.instance != cfg.Instance {
		return false, nil
	}
	if result, err := f.compare(ctx, cfg); err != nil || result != offsetValid {
		return false, err
	}
	_, err := f.verifyContent(ctx, cfg, p)
	if errors.Is(err, ErrReplaced) || errors.Is(err, errWitnessPending) || errors.Is(err, errUncompared) {
		return false, nil
	}
	return err == nil, err
}
