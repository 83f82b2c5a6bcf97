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
	"cdcd/internal/archive/fallback"
	"cdcd/internal/position/errant"
	"cdcd/source"
)

// translator relates stored positions to the connected server, which may not be the one that they
// were read from.
type translator struct {
	cfg      *config.Config
	log      *zap.Logger
	errant   *errant.Registry // may be nil
	instance string           // the MariaDB server of the previous session, or ""
	// storesFingerprints is set if the next session can read a fingerprint that this one stores.
	storesFingerprints bool

	untranslated  event.Position // the last argument of translatePosition
	foreignOffset string         // its file:offset if that belongs to another server, for messages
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
		stored = "The position was read at " + t.foreignOffset + ", but that file and offset are not valid on this server. "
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
	// Query the server's binlog position again if pos may be ahead of info.Position. The
	// connector's previous node may have kept reading the binlog since the first query.
	if !hasOffset || pos.File == "" || binlog.ComparePlaces(pos.File, pos.Offset, info.Position.File, info.Position.Offset) > 0 {
		if err := errors.Join(source.InspectBinlogEnd(ctx, srv, &info), source.InspectGTIDSets(ctx, srv, &info)); err != nil {
			return pos, fmt.Errorf("inspect the server: %w", err)
		}
	}
	t.untranslated = pos
	required := pos
	if !hasOffset || t.cfg.Archive != nil && pos.File == "" {
		if pos, required.GTIDs, err = t.adaptGTIDSet(ctx, srv, info, pos); err != nil {
			return pos, err
		}
	}
	if !hasOffset || pos.File == "" {
		if pos, required, err = t.adaptErrant(ctx, srv, info, pos, required); err != nil {
			return pos, err
		}
	}
	if err := source.CheckExecuted(ctx, srv, info, required, t.mayLag(info, pos)); err != nil {
		return pos, err
	}
	t.foreignOffset = ""
	if !hasOffset {
		t.foreignOffset = fmt.Sprintf("%s:%d", t.untranslated.File, t.untranslated.Offset)
		t.log.Info("the server does not have the stored file and offset; resuming by GTID set", zap.Stringer("position", pos))
		pos.File, pos.Offset = "", 0
	}
	// Release 0.3 stored no fingerprint, and the stream would add no witness for an idle source.
	if pos.Server != info.ServerID || pos.Fingerprint == "" && t.storesFingerprints {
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
		return fingerprint, nil
	}
	return fingerprint, err
}

// verifyFingerprint checks a position at which no dump starts.
func (t *translator) verifyFingerprint(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) error {
	cfg := t.fingerprintConfig(srv, info)
	cfg.Capture = t.cfg.Filter.Table
	return binlog.VerifyFingerprint(ctx, cfg, pos)
}

func (t *translator) fingerprintConfig(srv *source.Server, info source.ServerInfo) binlog.Config {
	cfg := srv.BinlogConfig(t.cfg.Source(), info)
	if cfg.Sources = t.cfg.Sources.Published(); t.cfg.Sources.IsSet() {
		cfg.Fallback.Required = t.cfg.Sources.Allows
	}
	return cfg
}

func (t *translator) warnUndetectedRestore(cause error) {
	t.log.Warn("a restored primary may go undetected until the connector has read one of its transactions", zap.Error(cause))
}

// adaptGTIDSet adjusts a position's GTID set after a failover, if gtid.source.* excludes some
// GTID sources. The new server may have purged transactions from those sources. If
// gtid.source.filter.dml.events is true (the default), their rows would not be published
// anyway, so they are marked as read. If it is false, they stop the connector.
//
// The second result is the set that the server must have. If the archive is read first, pos stays
// unchanged, because the archive has those transactions and their DDL.
func (t *translator) adaptGTIDSet(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) (event.Position, event.GTIDSet, error) {
	if !t.cfg.Sources.IsSet() || info.Position.GTIDs == nil {
		return pos, pos.GTIDs, nil
	}
	purged := info.Purged
	if t.cfg.Sources.Published() == nil {
		purged = ""
	}
	set, err := binlog.GTIDsAfterFailover(info.Flavor, pos.GTIDs, info.Position.GTIDs, purged, t.cfg.Sources.Allows)
	if err != nil {
		return pos, nil, err
	}
	if t.cfg.Archive != nil {
		if needsArchive, err := fallback.IsPurged(ctx, srv, info, pos); needsArchive || err != nil {
			return pos, set, err
		}
	}
	if set.String() != pos.GTIDs.String() {
		t.log.Warn("failover: skipping transactions excluded by gtid.source.* that the new server lacks or has purged; any DDL in the purged transactions is missed",
			zap.Stringer("read", pos.GTIDs), zap.Stringer("from", set))
	}
	pos.GTIDs = set
	return pos, set, nil
}

// adaptErrant applies [binlog.AdaptErrant] to pos, and removes the harmless errant transactions from
// required. If the archive is read first, pos stays unchanged, because the archive has them too.
func (t *translator) adaptErrant(ctx context.Context, srv *source.Server, info source.ServerInfo, pos, required event.Position) (_, _ event.Position, err error) {
	harmless := t.errant
	if harmless.Line() == "" || pos.GTIDs == nil {
		return pos, required, nil
	}
	required.Fingerprint = errant.WithLine("", harmless.Line())
	required = errant.Required(required, info.ServerID)
	if t.cfg.Archive != nil {
		own, _ := harmless.Divide(info.ServerID)
		if needsArchive, err := fallback.IsPurged(ctx, srv, info, event.Position{GTIDs: event.GTIDText(pos.GTIDs.String() + "," + own.String())}); needsArchive || err != nil {
			return pos, required, err
		}
	}
	cfg := srv.BinlogConfig(t.cfg.Source(), info)
	cfg.Errant, cfg.Logger = harmless, t.log
	pos, err = binlog.AdaptErrant(ctx, cfg, pos)
	return pos, required, err
}

// omitErrant returns a snapshot's progress without the harmless errant transactions that the server
// lacks. The stream would otherwise never pass its views. p may be nil.
func (t *translator) omitErrant(info source.ServerInfo, p *event.Progress) (*event.Progress, error) {
	if p == nil || t.errant.Line() == "" || info.Position.GTIDs == nil {
		return p, nil
	}
	_, foreign := t.errant.Divide(info.ServerID)
	lacking, err := binlog.Subtract(event.MySQL, foreign.String(), info.Position.GTIDs.String(), nil)
	if err != nil || lacking == "" {
		return p, err
	}
	p = new(*p)
	p.Views = slices.Clone(p.Views)
	for i, v := range p.Views {
		if v.Low.GTIDs == nil {
			continue
		}
		low, err1 := binlog.Subtract(event.MySQL, v.Low.GTIDs.String(), lacking, nil)
		window, err2 := binlog.Subtract(event.MySQL, v.Window, lacking, nil)
		if err := errors.Join(err1, err2); err != nil {
			return nil, err
		}
		p.Views[i].Low.GTIDs, p.Views[i].Window = event.GTIDText(low), window
	}
	return p, nil
}

// ErrOtherServer means that a stored position belongs to another server and cannot be
// translated.
var ErrOtherServer = errors.New("the server was replaced; point database.hostname at the original server, or start over with cdcd offsets reset --connector NAME --to now, then run cdcd verify NAME --repair")
