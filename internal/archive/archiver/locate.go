package archiver

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position"
	"cdcd/internal/position/errant"
	"cdcd/internal/problem"
	"cdcd/source"
)

var errReloading = problem.New("archive.reloading", "the server's binlog was reset and has no GTIDs yet; the archiver waits for gtid_purged or the first transaction")

// location is a position from which a server can send its binlog.
type location struct {
	event.Position

	server   *candidate
	previous *archive.Header // the segment that it continues, or nil
	lacking  string          // the earlier GTIDs that the server does not have
	skipped  string          // see archive.Header
}

// key identifies the location across attempts.
func (l *location) key() string { return l.Server + " " + l.server.Info.Instance + " " + l.String() }

// locate converts p to a position on s. It returns nil if s no longer has all that follows p.
func (a *Archiver) locate(ctx context.Context, s *candidate, p point) (*location, error) {
	l := &location{Position: p.Position, server: s, previous: p.segment}
	l.Server, l.Prepared = s.ID, nil
	byGTIDs := p.GTIDs != nil && s.HasGTIDs
	switch {
	case p.Flavor != s.Info.Flavor:
		return nil, nil
	case byGTIDs && p.Flavor == event.MySQL && s.Logged.Empty() && p.GTIDs.String() != "":
		// A chain that began now would appear to contain the transactions of the restored backup.
		return nil, errReloading
	}
	if err := a.checkNode(ctx, s, p); errors.Is(err, source.ErrGaleraNode) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	found, err := a.verifyOffset(ctx, s, p)
	if err == nil && !found && byGTIDs {
		var v position.Verdict
		v, err = a.decide(ctx, s, l.Position)
		found = err == nil && l.translate(v)
	}
	switch {
	case errors.Is(err, binlog.ErrPurged): // unless a purge explains it, the server reuses the GTIDs after a reset
		return nil, s.checkUnpurged(ctx)
	case err != nil || !found || a.refused[l.key()]:
		return nil, err
	}
	return l, nil
}

// checkUnpurged returns errPurging if s has purged a file since it was inspected.
func (s *candidate) checkUnpurged(ctx context.Context) error {
	now, err := binlog.Inspect(ctx, s.conn.Query, s.Info.Flavor, position.Files)
	if err == nil && now.HasPurgedFile(s.Oldest.File) {
		return errPurging
	}
	return err
}

// decide lets s skip the harmless errant transactions that it has purged, unless it was rebuilt, because
// their GTIDs then identify other transactions.
func (a *Archiver) decide(ctx context.Context, s *candidate, from event.Position) (position.Verdict, error) {
	cfg := s.Dump
	cfg.Errant = errant.Load(a.connector.Stored().State.Position.Fingerprint, a.cfg.Filter.Table)
	need := position.Need{From: from, Required: a.cfg.Sources.Allows, Published: a.cfg.Sources.Published(), Harmless: s.Own(position.MySQLSet(cfg.Errant.GTIDs()))}
	v, err := position.Continue(need, &s.Facts, event.Position{})
	if err != nil || v.Harmless.Empty() {
		return v, err
	}
	if _, err := binlog.ClassifyErrant(ctx, cfg, ""); err != nil {
		return v, err
	}
	need.Harmless = s.Own(position.MySQLSet(cfg.Errant.GTIDs()))
	return position.Continue(need, &s.Facts, event.Position{})
}

// checkNode returns a source.ErrGaleraNode if s is a Galera node on which the GTIDs of p are invalid.
func (a *Archiver) checkNode(ctx context.Context, s *candidate, p point) error {
	var instance string
	if p.segment != nil {
		instance = p.segment.Instance
	}
	return s.conn.CheckGaleraNode(ctx, a.cfg.Source.At(s.Endpoint), s.Info, p.Position, instance, a.cfg.Sources.Allows)
}

// verifyOffset reports whether the file and offset of p belong to the current binlog of s. It
// returns binlog.ErrPurged if the GTIDs of p are not valid either.
func (a *Archiver) verifyOffset(ctx context.Context, s *candidate, p point) (valid bool, err error) {
	if p.Server != s.ID || p.File == "" {
		return false, nil
	}
	valid, err = binlog.VerifyOffset(ctx, s.conn.Query, p.Position)
	listed := slices.Contains(s.Files, p.File)
	valid = valid && listed
	if err != nil || !listed || p.segment == nil {
		return valid, err
	}
	valid = valid && p.segment.Instance == s.Info.Instance
	file, err := a.lastFile(ctx, p.segment)
	switch {
	case s.Info.Galera && !s.Info.LocalGTIDs && p.segment.Instance != s.Info.Instance:
		return false, nil
	case err != nil && !errors.Is(err, archive.ErrDamaged):
		return false, err
	case len(file.Format) < 4 || !slices.Contains(s.Files, file.Name):
		return valid, nil // the segment ends with the rotation to p.File
	}
	created, err := binlog.FileCreated(ctx, s.Dump, file.Name)
	if err != nil || created.Unix() == int64(binary.LittleEndian.Uint32(file.Format)) {
		return valid, err
	}
	// The binlog was reset. If the server logged its own GTIDs again, they are other transactions.
	// Unlike the connector, the archiver does not exempt Galera nodes: a wrong guess only causes a reported gap.
	read, err := position.Parse(p.Position)
	if s.HasGTIDs && s.Reuses(read.Before, file.Name) {
		return false, binlog.ErrPurged
	}
	return false, err
}

// lastFile returns the last binlog file whose format description a segment contains. The
// timestamp of that event distinguishes files of the same name.
func (a *Archiver) lastFile(ctx context.Context, h *archive.Header) (archive.File, error) {
	file := h.File
	err := a.archive.ScanFiles(ctx, *h, func(f archive.File) { file = archive.File{Name: f.Name, Format: slices.Clone(f.Format)} })
	return file, err
}

// translate reduces l to the GTIDs that its server has executed, so that the new chain describes
// that server's history. It reports whether the server has every later transaction, except for
// the harmless ones that it has purged.
func (l *location) translate(v position.Verdict) bool {
	s := l.server
	l.File, l.Offset, l.GTIDs = "", 0, event.GTIDText(s.Common(v.Start.Union(v.Harmless)).String())
	l.lacking, l.skipped = v.Unlogged.String(), v.Excluded.Union(v.Harmless).String()
	wasReset := !s.Own(v.Unlogged).Empty() && !s.Info.Galera
	retained, _ := s.Retains(l.Position) // Common returns a well-formed set
	return retained && !wasReset
}

// afterGap returns the oldest position at which a chain can start if s has lost the given one.
func (s *candidate) afterGap(lost event.Position) (*location, error) {
	l := &location{Position: s.Oldest.Position, server: s}
	// The first binlog file of a restored MariaDB server does not list the restored GTIDs. A chain
	// that began there would appear to contain them.
	if l.Flavor == event.MariaDB && l.GTIDs.String() == "" && lost.GTIDs != nil {
		if s.Logged.Empty() {
			return nil, errReloading
		}
		l.Position = s.Info.Position
	}
	return l, nil
}
