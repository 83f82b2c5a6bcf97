package monitor

import (
	"context"
	"math"
	"strconv"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/server/hosting"
	"cdcd/source"
)

// Purge predicts when the server may purge the oldest binlog file that a connector needs.
type Purge struct {
	// Retention is how long the server is configured to keep binlog files. It is 0 if they
	// never expire, or if the server may purge them at any time.
	Retention time.Duration
	// Never means that the server does not purge files by age.
	Never bool
	// Deadline is the earliest time at which the server may purge the file. It uses this node's
	// clock, not the server's.
	Deadline time.Time

	file    string // oldest binlog file needed; "" if already purged
	written bool   // the server is still writing to that binlog file
}

// Seconds returns the time until the server may purge the binlog file. It is 0 if the deadline
// has passed, and +Inf if files never expire.
func (p Purge) Seconds() float64 {
	if p.Never {
		return math.Inf(1)
	}
	return max(0, time.Until(p.Deadline).Seconds())
}

// fileHistory tracks the last write time of the oldest binlog file that the connector needs. It
// is kept from one check to the next.
type fileHistory struct {
	server, name string
	active       time.Time // when a check last saw the file in use, in server time
	lastWrite    time.Time // time of the final write; zero until the next file exists
}

// checkRetention computes when the server may purge the oldest binlog file needed to resume
// from pos. A server purges a file once its last write is older than the retention period, but
// never purges the current file.
func (c *checker) checkRetention(ctx context.Context, pos event.Position, history *fileHistory) error {
	if err := source.InspectRDS(ctx, c.server, &c.info); err != nil {
		return err
	}
	localNow, serverNow, err := c.server.readClocks(ctx)
	if err != nil {
		return err
	}
	file, err := c.oldestNeeded(ctx, pos)
	if err != nil {
		return err
	}
	purge := Purge{Retention: c.info.Retention, Deadline: localNow, file: file.Name, written: file.Next == ""}
	if history.server != c.info.ServerID || history.name != file.Name || purge.written {
		*history = fileHistory{server: c.info.ServerID, name: file.Name}
	}
	switch {
	case file.Name == "":
	case c.info.RDS.Silent:
		c.addProblem("server.check-failed", "rds", "cannot read 'binlog retention hours', so the time until the binlog is purged is unknown").
			withFix("GRANT EXECUTE ON PROCEDURE mysql.rds_show_configuration TO " + c.info.Account + ";")
		c.status.Purge = nil
		return nil
	case purge.Retention == 0 && c.info.Host().Service == hosting.CloudSQL:
		c.addProblem("retention.unknown", "cloud sql", "no database flag sets the binlog retention, so the time until the binlog is purged is unknown").
			withFix(c.info.Host().RetainBinlog())
		c.status.Purge = nil
		return nil
	case !purge.written && c.exceedsSizeLimit(file):
	case purge.Retention == 0:
		purge.Never = c.info.Host().Service == hosting.SelfManaged
	case purge.written:
		history.active = serverNow
		purge.Deadline = localNow.Add(purge.Retention)
	default:
		if err := c.readLastWrite(ctx, file, history, serverNow); err != nil {
			return err
		}
		// Add a second so that the file's age is not underestimated: serverNow is truncated to
		// whole seconds.
		age := serverNow.Add(time.Second).Sub(history.lastWrite)
		purge.Deadline = localNow.Add(purge.Retention - age)
	}
	c.status.Purge, c.status.RetentionChecked = &purge, true
	return nil
}

// oldestNeeded returns the oldest binlog file needed to resume from pos. It does not list the
// binlog files if pos is in the current file. Listing is costly: the server opens every file
// and cannot rotate the binlog meanwhile.
func (c *checker) oldestNeeded(ctx context.Context, pos event.Position) (binlog.NeededFile, error) {
	if err := source.InspectBinlogEnd(ctx, c.server, &c.info); err != nil {
		return binlog.NeededFile{}, err
	}
	if end := c.info.Position; pos.Server == end.Server && pos.File == end.File && pos.Offset <= end.Offset && len(pos.Prepared) == 0 {
		return binlog.NeededFile{Name: end.File}, nil
	}
	return binlog.OldestNeeded(ctx, c.server.Query, c.info.ServerID, pos)
}

// readClocks returns this node's time and the server's at the same moment.
func (c *connection) readClocks(ctx context.Context) (local, server time.Time, _ error) {
	local, _ = readOnce(c, "clock", func() (time.Time, error) { return time.Now(), nil })
	rows, err := c.Query(ctx, "SELECT UNIX_TIMESTAMP()")
	if err != nil {
		return local, server, err
	}
	seconds, err := strconv.ParseInt(rows[0][0].String, 10, 64)
	return local, time.Unix(seconds, 0), err
}

// lastWrite caches [binlog.NeededFile.LastWrite].
func (c *connection) lastWrite(ctx context.Context, file binlog.NeededFile, info source.ServerInfo) (at time.Time, rotated bool, _ error) {
	type result struct {
		at      time.Time
		rotated bool
	}
	read := func() (result, error) {
		return readOnce(c, file, func() (r result, err error) {
			r.at, r.rotated, err = file.LastWrite(ctx, c.server.BinlogConfig(c.login, info))
			return r, err
		})
	}
	r, err := readOnce(c, "rotation of "+file.Name, read)
	if !r.rotated { // the result depends on the connector's offset
		r, err = read()
	}
	return r.at, r.rotated, err
}

// readLastWrite finds when the server last wrote to a binlog file. That requires a binlog dump
// connection, so the result is cached in history.lastWrite.
func (c *checker) readLastWrite(ctx context.Context, file binlog.NeededFile, history *fileHistory, serverNow time.Time) error {
	if !history.lastWrite.IsZero() {
		return nil
	}
	at, rotated, err := c.server.lastWrite(ctx, file, c.info)
	if err != nil {
		return err
	}
	// On a replica, the timestamp of a new binlog file comes from a transaction on the primary,
	// and may be ahead of or behind the replica's clock. Prefer history.active, which an
	// earlier check read from the replica's own clock.
	switch {
	case rotated && !history.active.IsZero():
		history.lastWrite = history.active
	case at.After(serverNow):
		history.lastWrite = serverNow
	default:
		history.lastWrite = at
	}
	return nil
}

// exceedsSizeLimit warns and returns true if the binlog files that the connector needs use more
// than half of the server's limit on total binlog size. It warns this early because the time
// until the limit is reached cannot be predicted.
func (c *checker) exceedsSizeLimit(file binlog.NeededFile) bool {
	for _, variable := range []string{"max_binlog_total_size", "binlog_space_limit"} {
		if limit, _ := strconv.ParseUint(c.variables[variable], 10, 64); limit > 0 && file.Bytes > limit/2 {
			c.addProblem("retention.at-risk", "size", "the binlog files that the connector needs take %d of the %d bytes that %s allows", file.Bytes, limit, variable).
				withFix("resume the connector, or raise " + variable)
			return true
		}
	}
	return false
}

// warnOfPurge warns if a binlog file that the connector needs has been purged, or has less than
// half of its retention period left. If the server is unreachable, it uses the deadline from
// the last successful check.
func (c *checker) warnOfPurge(pos event.Position, archiveErr error) {
	p := c.status.Purge
	if p == nil || p.Never {
		return
	}
	const fix = "resume the connector, or raise binlog_expire_logs_seconds ('binlog retention hours' on RDS and Aurora)"
	switch left := time.Until(p.Deadline); {
	case p.file == "" && archiveErr != nil:
		c.addProblem("retention.archive-unreadable", "unreadable archive", "the server no longer has the binlog after %s, and the archive cannot be read: %v", pos, archiveErr).
			withFix("keep the connector's position, and restore the archive's store, key or segment")
	case p.file == "":
		c.addProblem("retention.purged", "purged", "the server no longer has the binlog after the connector's position %s", pos).
			withFix("point database.hostname to a server that still has the binlog, or follow docs/guides/disasters.md#purged-binlog")
	case left > p.Retention/2:
	case left > 0:
		c.addProblem("retention.at-risk", "purge soon", "the server may purge binlog file %s as early as %s, and the connector still needs it", p.file, p.Deadline.UTC().Format(time.RFC3339)).withFix(fix)
	case p.written && p.Retention == 0:
		c.addProblem("retention.at-risk", "purge unset", "the server may purge each binlog file as soon as it is complete, and the connector may still need it").withFix(fix)
	default:
		c.addProblem("retention.at-risk", "purge now", "the server may purge binlog file %s at any time, and the connector still needs it", p.file).withFix(fix)
	}
}
