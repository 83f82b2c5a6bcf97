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
		matches, fails, err := t.compareWitnesses(ctx, r, server.tolerance)
		if err == nil && matches && !confirmed {
			confirmed, err = hasSameFile(ctx, t.cfg, r.Last.End)
		}
		if fails || err != nil {
			return false, err
		}
	}
	return confirmed, nil
}

// compareWitnesses reports whether a range matches a witness of t.last, or contains one that it fails to match.
func (t *Tailer) compareWitnesses(ctx context.Context, r archive.Range, tolerance witness.Tolerance) (matches, fails bool, _ error) {
	for _, want := range witness.Parse(t.last.Fingerprint).Txns {
		target := event.Position{Flavor: t.cfg.Flavor, GTIDs: event.GTIDText(want.GTID)}
		if !t.cfg.isCompared(&want) || !isAhead(target, r.First.Start) {
			continue
		}
		found := witnessSearch{want: want, tolerance: tolerance}
		if err := t.searchArchive(ctx, r, &found); err != nil {
			return false, false, err
		}
		if found.differs || (isFound(found) && !found.matches && want.IsComparable()) {
			return false, true, nil
		}
		matches = matches || found.matches
	}
	return matches, false, nil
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
