package archiver

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position/errant"
	"cdcd/internal/position/gtid"
	"cdcd/source"
)

var errReloading = errors.New("the server's binlog was reset and has no GTIDs yet; the archiver waits for gtid_purged or the first transaction")

// location is a position from which a server can send its binlog.
type location struct {
	event.Position

	server   *server
	previous *archive.Header // the segment that it continues, or nil
	lacking  string          // the earlier GTIDs that the server does not have
	skipped  string          // see archive.Header
}

// key identifies the location across attempts.
func (l *location) key() string { return l.Server + " " + l.server.info.Instance + " " + l.String() }

// locate converts p to a position on s. It returns nil if s no longer has all that follows p.
func (a *Archiver) locate(ctx context.Context, s *server, p point) (*location, error) {
	l := &location{Position: p.Position, server: s, previous: p.segment}
	l.Server, l.Prepared = s.info.ServerID, nil
	byGTIDs := p.GTIDs != nil && s.oldest.GTIDs != nil
	switch {
	case p.Flavor != s.info.Flavor:
		return nil, nil
	case byGTIDs && p.Flavor == event.MySQL && s.executed == "" && p.GTIDs.String() != "":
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
		var harmless string
		if harmless, err = a.listPurgedHarmless(ctx, s, p); err == nil {
			found, err = l.translate(a.cfg.Sources, harmless)
		}
	}
	switch {
	case errors.Is(err, binlog.ErrPurged), errors.Is(err, source.ErrReset): // the server reuses the GTIDs after a reset
		return nil, nil
	case err != nil || !found || a.refused[l.key()]:
		return nil, err
	}
	return l, nil
}

// listPurgedHarmless returns the harmless errant transactions of s that it has purged and that p lacks.
// There are none if s was rebuilt, because their GTIDs then identify other transactions.
func (a *Archiver) listPurgedHarmless(ctx context.Context, s *server, p point) (string, error) {
	cfg := s.dump
	cfg.Errant = errant.Load(a.connector.Stored().State.Position.Fingerprint, a.cfg.Filter.Table)
	own, _ := cfg.Errant.Divide(s.info.ServerID)
	if own.Empty() {
		return "", nil
	}
	skipped, err := binlog.Subtract(event.MySQL, s.oldest.GTIDs.String(), p.GTIDs.String(), nil)
	if err != nil {
		return "", err
	}
	unread, err := gtid.ParseMySQLSet(skipped)
	if err != nil {
		return "", err
	}
	if own = own.Intersect(unread); own.Empty() {
		return "", nil
	}
	if _, err := binlog.ClassifyErrant(ctx, cfg, ""); err != nil || !cfg.Errant.GTIDs().Includes(own) {
		return "", err
	}
	return own.String(), nil
}

// checkNode returns a source.ErrGaleraNode if s is a Galera node on which the GTIDs of p are invalid.
func (a *Archiver) checkNode(ctx context.Context, s *server, p point) error {
	var instance string
	if p.segment != nil {
		instance = p.segment.Instance
	}
	return s.conn.CheckGaleraNode(ctx, a.cfg.Source.At(s.endpoint), s.info, p.Position, instance, a.cfg.Sources.Allows)
}

// verifyOffset reports whether the file and offset of p belong to the current binlog of s. It
// returns binlog.ErrPurged or source.ErrReset if the GTIDs of p are not valid either.
func (a *Archiver) verifyOffset(ctx context.Context, s *server, p point) (valid bool, err error) {
	if p.Server != s.info.ServerID || p.File == "" {
		return false, nil
	}
	if p.Flavor == event.MySQL {
		valid, err = binlog.VerifyOffset(ctx, s.conn.Query, p.Position)
	} else {
		valid, err = source.HasOffset(ctx, s.conn, s.info, p.Position)
	}
	listed := slices.Contains(s.files, p.File)
	if valid = valid && listed; err != nil || !listed || p.segment == nil {
		return valid, err
	}
	valid = valid && p.segment.Instance == s.info.Instance
	file, err := a.lastFile(ctx, p.segment)
	switch {
	case s.info.Galera && !s.info.LocalGTIDs && p.segment.Instance != s.info.Instance:
		return false, nil
	case err != nil && !errors.Is(err, archive.ErrDamaged):
		return false, err
	case len(file.Format) < 4 || !slices.Contains(s.files, file.Name):
		return valid, nil // the segment ends with the rotation to p.File
	}
	created, err := binlog.FileCreated(ctx, s.dump, file.Name)
	if err != nil || created.Unix() == int64(binary.LittleEndian.Uint32(file.Format)) {
		return valid, err
	}
	// The binlog was reset. If the server logged its own GTIDs again, they are other transactions.
	if p.GTIDs != nil && s.oldest.GTIDs != nil {
		if reused, err := binlog.Subtract(p.Flavor, p.GTIDs.String(), s.oldest.GTIDs.String(), s.originated); reused != "" || err != nil {
			return false, cmp.Or(err, binlog.ErrPurged)
		}
	}
	return false, nil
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
func (l *location) translate(sources Sources, harmless string) (found bool, err error) {
	s := l.server
	l.File, l.Offset = "", 0
	read := l.GTIDs.String()
	var purged event.GTIDText
	if sources.Published() != nil { // the rows of excluded sources are not needed
		purged = s.info.Purged
	}
	if l.GTIDs, err = binlog.GTIDsAfterFailover(l.Flavor, l.GTIDs, s.info.Position.GTIDs, purged, sources.Allows); err != nil {
		return false, err
	}
	if harmless != "" {
		l.GTIDs = event.GTIDText(l.GTIDs.String() + "," + harmless)
	}
	if l.skipped, err = binlog.Subtract(l.Flavor, l.GTIDs.String(), read, nil); err != nil {
		return false, err
	}
	if l.lacking, err = binlog.Subtract(l.Flavor, l.GTIDs.String(), s.executed, nil); err != nil {
		return false, err
	}
	own, err := binlog.Subtract(l.Flavor, l.lacking, "", s.originated)
	if err != nil || own != "" && !s.info.Galera { // the binlog was reset
		return false, err
	}
	var common string
	if l.Flavor == event.MariaDB {
		common, err = commonMariaDB(l.GTIDs.String(), s.executed, s.oldest.GTIDs.String())
	} else {
		common, err = binlog.Subtract(l.Flavor, l.GTIDs.String(), l.lacking, nil)
	}
	l.GTIDs = event.GTIDText(common)
	return reached(l.Position, s.oldest), err
}

// commonMariaDB moves each GTID of a position back to the last one from the same source in a
// server's gtid_binlog_state, or else to the server's oldest position. A GTID for which neither
// exists is left for the server to accept or reject.
func commonMariaDB(position, state, oldest string) (string, error) {
	set, err1 := gtid.ParseMariaDBSet(position)
	first, err2 := gtid.ParseMariaDBSet(oldest)
	last := map[string]uint64{}
	for text := range strings.SplitSeq(state, ",") {
		if g, ok := gtid.ParseMariaDB(text); ok {
			last[g.Source()] = g.Seq
		}
	}
	for i, g := range set {
		if seq, ok := last[g.Source()]; ok {
			set[i].Seq = min(g.Seq, seq)
		} else if j := slices.IndexFunc(first, func(f gtid.MariaDB) bool { return f.Domain == g.Domain && f.Seq < g.Seq }); j >= 0 {
			set[i] = first[j]
		}
	}
	return set.String(), errors.Join(err1, err2)
}

// afterGap returns the oldest position at which a chain can start if s has lost the given one.
func (s *server) afterGap(lost event.Position) (*location, error) {
	l := &location{Position: s.oldest, server: s}
	// The first binlog file of a restored MariaDB server does not list the restored GTIDs. A chain
	// that began there would appear to contain them.
	if l.Flavor == event.MariaDB && l.GTIDs.String() == "" && lost.GTIDs != nil {
		if s.executed == "" {
			return nil, errReloading
		}
		l.Position = s.info.Position
	}
	return l, nil
}
