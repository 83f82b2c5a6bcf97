package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/internal/position/errant"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/source"
)

// translator relates stored positions to the connected server, which may not be the one that they
// were read from.
type translator struct {
	marks    *mark.Recorder // may be nil
	cfg      *config.Config
	log      *zap.Logger
	errant   *errant.Registry // may be nil
	instance string           // the MariaDB server of the previous session, or ""
	// storesFingerprints is set if the next session can read a fingerprint that this one stores.
	storesFingerprints bool

	untranslated  event.Position // the last argument of translatePosition
	foreignOffset string         // its file:offset if that belongs to another server, for messages
	compared      bool           // the last call of verifyReached has recognized the position's history
}

// mayLag reports whether the connected server may be a lagging replica that has not reached pos
// yet. This is possible even if pos has the same server ID: Galera nodes share a server_id, and
// so may two replicas.
func (t *translator) mayLag(info source.ServerInfo, pos event.Position) bool {
	instanceChanged := t.instance != "" && info.Instance != t.instance
	return pos.Server != info.ServerID || info.Galera || instanceChanged
}

// explainPurged adds the binlog range that the server retains to the error for a purged
// position, to help the operator choose where to resume.
func (t *translator) explainPurged(ctx context.Context, err error) error {
	if !errors.Is(err, binlog.ErrPurged) || ctx.Err() != nil {
		return err
	}
	srv, dialErr := source.Dial(ctx, t.cfg.Source())
	if dialErr != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	stored := ""
	if t.foreignOffset != "" {
		stored = "The position was read at " + t.foreignOffset + ", which is not valid on this server. "
	}
	return fmt.Errorf("%w. %s%s", err, stored, source.DescribeRetained(ctx, srv))
}

// translatePosition converts a stored position to a position on the connected server.
func (t *translator) translatePosition(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) (event.Position, error) {
	if pos.Server != info.ServerID && pos.GTIDs == nil {
		return pos, fmt.Errorf("%w: the stored position %s belongs to server %s and cannot be used on server %s without GTIDs",
			ErrOtherServer, pos, pos.Server, info.ServerID)
	}
	if err := srv.CheckGaleraNode(ctx, t.cfg.Source(), info, pos, t.instance, t.cfg.Sources.Allows); err != nil {
		return pos, err
	}
	hasOffset, err := source.HasOffset(ctx, srv, info, pos)
	if err != nil {
		return pos, err
	}
	t.untranslated = pos
	if hasOffset && pos.File != "" {
		_, err = source.CheckNeed(ctx, srv, info, position.Need{From: pos, MayLag: t.mayLag(info, pos), Verified: true}, position.Executed)
	} else {
		pos, err = t.adaptGTIDs(ctx, srv, info, pos, !hasOffset || t.cfg.Archive != nil)
	}
	if err != nil {
		return pos, err
	}
	if !hasOffset {
		t.foreignOffset = fmt.Sprintf("%s:%d", t.untranslated.File, t.untranslated.Offset)
		t.log.Info("the server does not have the stored file and offset; resuming by GTID set", zap.Stringer("position", pos))
		pos.File, pos.Offset = "", 0
	}
	// Release 0.3 stored no fingerprint, and the stream would add no witness for an idle source.
	if lacksFingerprint := pos.Fingerprint == "" && t.storesFingerprints; lacksFingerprint || pos.Server != info.ServerID {
		pos.Fingerprint, err = t.readFingerprint(ctx, srv, info, pos)
	}
	return pos, err
}

// readFingerprint returns the fingerprint for a position that the server has reached, but that
// was not read from its binlog. The connector may keep such a position for long if the server is
// idle. The witnesses are those of pos, or else the transactions before its GTIDs. A position
// without GTIDs gets those at the end of the binlog.
func (t *translator) readFingerprint(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) (string, error) {
	if !t.cfg.Snapshot.Streams() {
		return pos.Fingerprint, nil
	}
	err := source.InspectBinlogEnd(ctx, srv, &info)
	if pos.GTIDs != nil {
		info.Position.GTIDs, info.Position.Fingerprint = pos.GTIDs, pos.Fingerprint
	} else if err == nil {
		err = source.InspectGTIDSets(ctx, srv, &info)
	}
	if err != nil {
		return "", fmt.Errorf("inspect the server: %w", err)
	}
	info.Position.Fingerprint = errant.WithLine(info.Position.Fingerprint, t.errant.Line())
	fingerprint, err := binlog.Fingerprint(ctx, t.fingerprintConfig(srv, info), info.Position)
	if errors.Is(err, binlog.ErrIncompleteFingerprint) {
		t.warnUndetectedRestore(err)
	} else if err != nil {
		return "", err
	}
	// The dumps use new connections, which would succeed on a server that was restored in the meantime.
	if _, err := srv.Query(ctx, "SELECT 1"); err != nil {
		return "", fmt.Errorf("inspect the server: %w", err)
	}
	return fingerprint, nil
}

// verifyReached checks that the server has the transactions before a position at which no dump starts.
func (t *translator) verifyReached(ctx context.Context, srv *source.Server, info source.ServerInfo, need position.Need) (position.Verdict, error) {
	v, err := source.CheckNeed(ctx, srv, info, need, position.Retained)
	pos, end := need.From, info.Position
	switch {
	case err != nil:
		return v, err
	case pos.GTIDs == nil && !binlog.Reached(end.File, end.Offset, pos):
		return v, fmt.Errorf("%w (position %s, end of the binlog %s)", source.ErrReset, pos, end)
	case pos.GTIDs != nil && end.GTIDs != nil:
		pos.GTIDs = v.Start
	}
	cfg := t.fingerprintConfig(srv, info)
	cfg.Capture = t.cfg.Filter.Table
	t.compared, err = binlog.CompareHistory(ctx, cfg, pos)
	return v, err
}

func (t *translator) fingerprintConfig(srv *source.Server, info source.ServerInfo) binlog.Config {
	cfg := srv.BinlogConfig(t.cfg.Source(), info)
	cfg.Sources = t.cfg.Sources.Published()
	if t.cfg.Sources.IsSet() {
		cfg.Fallback.Required = t.cfg.Sources.Allows
	}
	return cfg
}

func (t *translator) warnUndetectedRestore(cause error) {
	t.marks.Warn(t.log, mark.OfAll(loss.MarkOf(problem.Uncompared)),
		"a restored primary may go undetected until the connector has read one of its transactions", zap.Error(cause))
}

// adaptGTIDs verifies a position without a valid offset, and adapts it to the harmless errant transactions
// that the server lacks or has purged. If pos may be foreign, the same applies to the sources that
// gtid.source.* excludes. Their purged transactions stop the connector only if it publishes their rows.
//
// If the archive is read first, pos stays unchanged, because the archive has those transactions and their DDL.
func (t *translator) adaptGTIDs(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position, mayBeForeign bool) (event.Position, error) {
	need := position.Need{From: pos, Harmless: position.MySQLSet(t.errant.GTIDs()), MayLag: t.mayLag(info, pos)}
	if mayBeForeign {
		need.Required, need.Published = t.cfg.Sources.Allows, t.cfg.Sources.Published()
	}
	v, err := source.CheckNeed(ctx, srv, info, need, position.Retained)
	if err != nil || pos.GTIDs == nil || info.Position.GTIDs == nil {
		return pos, t.rejectDiverged(ctx, srv, info, v, err)
	}
	if t.cfg.Archive != nil && !v.Lost.Union(v.Excluded).Empty() {
		return pos, nil
	}
	if start := v.Start.String(); t.cfg.Sources.IsSet() && start != pos.GTIDs.String() {
		t.log.Warn("failover: skipping transactions excluded by gtid.source.* that the new server lacks or has purged; any DDL in the purged transactions is missed",
			zap.Stringer("read", pos.GTIDs), zap.Stringer("from", v.Start))
		pos.GTIDs = event.GTIDText(start)
	}
	if need.Harmless.Empty() {
		return pos, nil
	}
	cfg := srv.BinlogConfig(t.cfg.Source(), info)
	cfg.Errant, cfg.Logger, cfg.Marks = t.errant, t.log, t.marks
	return binlog.AdaptErrant(ctx, cfg, pos)
}

// omitErrant returns a snapshot's progress without the harmless errant transactions that the server
// lacks. The stream would otherwise never pass its views. p may be nil.
func (t *translator) omitErrant(info source.ServerInfo, p *event.Progress) (*event.Progress, error) {
	if p == nil || t.errant.Line() == "" || info.Position.GTIDs == nil {
		return p, nil
	}
	_, foreign := t.errant.Divide(info.ServerID)
	executed, err := position.ParseSet(event.MySQL, info.Position.GTIDs.String())
	lacking := position.MySQLSet(foreign).Without(executed)
	if err != nil || lacking.Empty() {
		return p, err
	}
	p = new(*p)
	p.Views = slices.Clone(p.Views)
	for i, v := range p.Views {
		if v.Low.GTIDs == nil {
			continue
		}
		low, err1 := position.ParseSet(event.MySQL, v.Low.GTIDs.String())
		window, err2 := position.ParseSet(event.MySQL, v.Window)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		p.Views[i].Low.GTIDs, p.Views[i].Window = event.GTIDText(low.Without(lacking).String()), window.Without(lacking).String()
	}
	return p, nil
}

// ErrOtherServer means that a stored position belongs to another server and cannot be
// translated.
var ErrOtherServer = problem.Kind{
	Code: "position.other-server", Retry: problem.Always, Class: problem.Source, Loss: problem.Foreign,
	Advice: problem.StartOver("point database.hostname at the original server, or"),
}.
	New("the server was replaced")
