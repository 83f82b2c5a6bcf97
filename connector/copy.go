package connector

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// renewal is how old a view may grow: the server keeps what it would have thrown away
// since then. MariaDB does not let go of the definitions of tables that were read in a
// view before it ends, and a statement that changes one waits for as long.
func (s *session) renewal() time.Duration {
	if s.cfg.Flavor == event.MariaDB {
		return time.Minute
	}
	return 30 * time.Minute
}

// toCopy is the copy of captured tables of which nothing is done yet.
func (s *session) toCopy(ctx context.Context, tracker *schema.Tracker) (_ *event.Progress, err error) {
	for id, why := range tracker.Unread() {
		if s.copies(id) {
			return nil, fmt.Errorf("copy table %s: its definition is not understood: %s. Leave it out with table.exclude.list", id, why)
		}
	}
	var ids, known []schema.ID
	for _, t := range tracker.Tables() {
		known = append(known, t.ID)
		if s.copies(t.ID) {
			ids = append(ids, t.ID)
		}
	}
	if err := s.checkUnseen(ctx, known); err != nil {
		return nil, err
	}
	if s.rowCounts, err = countRows(ctx, s.srv, ids); err != nil {
		return nil, err
	}
	return s.nothingCopied(s.info, ids)
}

// nothingCopied is a copy of tables of which nothing is done, in the order of Debezium's
// snapshot.
func (s *session) nothingCopied(info source.ServerInfo, ids []schema.ID) (*event.Progress, error) {
	s.cfg.Snapshot.Arrange(s.cfg.Filter, ids, s.rowCounts)
	p, rows := &event.Progress{}, int64(0)
	for _, id := range ids {
		p.Tables = append(p.Tables, &event.TableProgress{ID: id})
		rows += s.rowCounts[id]
	}
	return p, checkRetention(info, rows)
}

// copies tells whether the rows of a table are copied. Those of the table of signals
// are not.
// Source: RelationalSnapshotChangeEventSource.prepareTables.
func (c *Connector) copies(id schema.ID) bool { return c.lists(id) && !c.cfg.Filter.Signals(id) }

// lists tells whether a table is of a copy, if only by its name.
func (c *Connector) lists(id schema.ID) bool {
	return c.cfg.Filter.Table(id) && c.cfg.Snapshot.Table(id)
}

// slow is how many rows a second are copied at least, on a machine that has other
// things to do.
const slow = 20_000

// checkRetention refuses a copy that ends when the server has deleted the binlog with
// which the stream goes on after it.
func checkRetention(info source.ServerInfo, rows int64) error {
	takes := time.Duration(rows/slow) * time.Second
	if info.Retention == 0 || takes < info.Retention {
		return nil
	}
	return fmt.Errorf("%w: about %d rows may take %v to copy, and the server deletes its binlog, with which the stream goes on after them, after %v: "+
		"raise binlog_expire_logs_seconds, on RDS and Aurora 'binlog retention hours', or copy fewer tables with snapshot.include.collection.list", source.ErrNoView, rows, takes, info.Retention)
}

// countRows are what the server takes for the numbers of rows of tables, and maybe of
// others. It opens each table that it is asked about: of few tables only they are.
func countRows(ctx context.Context, srv *source.Server, tables []schema.ID) (map[schema.ID]int64, error) {
	const few = 100
	var statements []string
	for _, id := range tables {
		statement := "SELECT TABLE_SCHEMA, TABLE_NAME, TABLE_ROWS FROM information_schema.TABLES WHERE TABLE_ROWS > 0 AND TABLE_SCHEMA = " + schema.QuoteText(id.Database)
		if len(tables) <= few {
			statement += " AND TABLE_NAME = " + schema.QuoteText(id.Name)
		}
		statements = append(statements, statement)
	}
	slices.Sort(statements)
	if statements = slices.Compact(statements); len(statements) == 0 {
		return nil, nil
	}
	answer, err := srv.Ask(ctx, statements...)
	rows := make(map[schema.ID]int64, len(answer))
	for _, row := range answer {
		estimate, _ := strconv.ParseFloat(row[2].String, 64) // 0 for NULL
		rows[schema.ID{Database: row[0].String, Name: row[1].String}] = int64(estimate)
	}
	return rows, err
}

// copyFirst copies the rows that are there before the stream begins.
func (s *session) copyFirst(ctx context.Context) error {
	if err := probe(ctx, s.srv, s.info, s.at.copy); err != nil {
		return lacking(explainSelect(err), s.info)
	}
	s.deps.Logger.Info("copying the rows that are there", zap.Stringer("position", s.at.state.Position), zap.Int("tables", len(s.at.copy.tables)))
	s.at.copy.notices = s.notices()
	if err := s.copyRows(ctx); err != nil {
		return s.stuck(lacking(err, s.info), s.at.state.Snapshot.Rows)
	}
	s.deps.Logger.Info("copied the rows that were there", zap.Int64("rows", s.at.state.Snapshot.Rows), zap.Duration("took", s.copy.Load().Status().Took()))
	return retry.Sleep(ctx, s.cfg.Snapshot.StreamDelay)
}

// copyRows moves the rows of a view to the sink, and leaves in s.at the state after
// them.
func (s *session) copyRows(ctx context.Context) error {
	if err := s.reviseCopy(ctx); err != nil {
		return err
	}
	reader, err := snapshot.Open(ctx, snapshot.Config{
		Sessions: s.at.copy.sources(), Tables: s.at.copy.tables, Progress: s.at.copy.progress,
		Position: s.at.state.Position, Meta: s.at.copy.meta, Renew: s.renewal(),
		Same: s.at.copy.same, Rows: s.cfg.Snapshot.FetchSize, Floats: s.cfg.WholeFloats(),
		Repeats: s.cfg.Snapshot.Keyless == config.KeylessAtLeastOnce, Before: s.copiedBefore(s.at.copy.progress),
		Notices: s.at.copy.notices,
	})
	if err != nil {
		return err
	}
	s.copy.Store(&rowCopy{reader, s.at.copy.signal})
	s.deps.Metrics.copies(newCopyMetrics(s.cfg, reader.Status, s.at.copy.lock != nil))
	source := Source(reader)
	if s.at.copy.wrap != nil {
		source = s.at.copy.wrap(reader)
	}
	s.update(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	told := s.tellProgress(ctx, reader)
	result, err := pipeline.Run(ctx, s.snapshotPipeline(source))
	err = errors.Join(err, source.Close())
	told()
	s.at.copy.close()
	s.at.copy = nil
	s.at.state = result.State
	if result.Ended {
		return nil
	}
	return explainSelect(err)
}

// rowCopy is a copy of rows, one that a signal has asked for or that of the start.
type rowCopy struct {
	*snapshot.Reader
	signal *string // id of it; nil for none
}

// durable tells the copy how much of it is. Of two signals with one id the second is told
// of the end of the first: then it reads farther ahead.
func (r *rowCopy) durable(s event.State) {
	p := s.Snapshot
	if r.signal != nil {
		p = nil
		if b := s.Signals.Asked(); b != nil && b.Signal == *r.signal {
			p = b.Progress
		}
	}
	if p != nil {
		r.Durable(p)
	}
}

// explainSelect adds to the error of a statement that is given for a table what the
// server has against it. Its text may quote the statement.
func explainSelect(err error) error {
	if !isSelect(err) {
		return err
	}
	refused, _ := errors.AsType[*mysql.MyError](err)
	return fmt.Errorf("%w (error %d, SQL state %s)", err, refused.Code, refused.State)
}

// isSelect tells that the server has something against a statement that is given for a
// table.
func isSelect(err error) bool {
	_, given := errors.AsType[*snapshot.SelectError](err)
	_, refused := errors.AsType[*mysql.MyError](err)
	return given && refused
}

// copiedBefore is how far this process has come with the copy that is gone on with, in
// the zero Status where it has nothing of it.
func (s *session) copiedBefore(p *event.Progress) snapshot.Status {
	if r := s.copy.Load(); r != nil && p.Rows > 0 {
		if status := r.Status(); !status.Complete {
			return status
		}
	}
	return snapshot.Status{}
}

// probe asks for what the server may refuse in the middle of a copy before the first
// row of it is read: tables that the account may not be allowed to read, and statements
// of the user's.
func probe(ctx context.Context, srv *source.Server, info source.ServerInfo, cp *copying) error {
	sure := func(t snapshot.Table) bool { return t.Query == "" && info.Grants.Has(source.PrivilegeSelect) }
	return snapshot.Probe(ctx, source.SnapshotSession{Server: srv}, slices.DeleteFunc(slices.Clone(cp.tables), sure))
}

// lacking adds to an error that the account may not read a table what mends it. What a
// statement of the user's lacks may be something else.
func lacking(err error, info source.ServerInfo) error {
	table, ok := errors.AsType[*snapshot.TableError](err)
	if isSelect(err) {
		return fmt.Errorf("%w: correct it in snapshot.select.statement.overrides", err)
	}
	if !ok || !source.IsDenied(err) {
		return err
	}
	return fmt.Errorf("%w; fix: %s", err, grantSelect(table.ID, info))
}

// wrongSelect tells that a statement of the user's fails by itself, also when it is run
// again.
func wrongSelect(err error) bool {
	return isSelect(err) && !source.IsTransient(err) && !source.HasCode(err, mysql.ER_TABLE_DEF_CHANGED)
}

// tellEvery is how often the log says how far a copy is.
const tellEvery = 10 * time.Second

// tellProgress logs how far a copy is, until the function that it returns is called.
func (s *session) tellProgress(ctx context.Context, r *snapshot.Reader) (end func()) {
	ended := make(chan struct{})
	var done sync.WaitGroup
	done.Go(func() {
		defer panics.Recover(ctx, nil)
		tick := time.NewTicker(tellEvery)
		defer tick.Stop()
		for {
			select {
			case <-ended:
				return
			case <-tick.C:
				status := r.Status()
				s.deps.Logger.Info("copying", zap.Int64("rows", status.Rows), zap.Int64("bytes", status.Bytes), zap.Int("percent", int(100*status.Share())),
					zap.Float64("rows_per_second", math.Round(status.Speed())), zap.Duration("left", status.Left()),
					zap.Int("tables", status.Tables), zap.Int("tables_left", status.Remaining))
			}
		}
	})
	return func() { close(ended); done.Wait() }
}

// copyTries is how often a table may be found to be another one while no row was
// copied in between.
const copyTries = 20

// stuck makes an error of a copy final that comes again and again.
func (s *session) stuck(err error, rows int64) error {
	if !errors.Is(err, snapshot.ErrChanged) {
		return err
	}
	if s.copied != rows {
		s.copied, s.copyFailed = rows, 0
	}
	if s.copyFailed++; s.copyFailed < copyTries {
		return err
	}
	return fmt.Errorf("tried %d times: %v", s.copyFailed, err) //nolint:errorlint // trying again does not help
}

// sources are the connections as the copy uses them.
func (v *view) sources() []snapshot.Session {
	out := make([]snapshot.Session, len(v.sessions))
	for i, s := range v.sessions {
		out[i] = source.SnapshotSession{Server: s}
	}
	return out
}

func tablesOf(p *event.Progress) (ids []schema.ID) {
	for _, t := range p.Tables {
		ids = append(ids, t.ID)
	}
	return ids
}

// resumeCopy opens a view for what is left of a copy.
func (s *session) resumeCopy(ctx context.Context, b *startPoint, history []*schema.Table) error {
	left := func() (*uncopied, error) {
		from, err := b.again(s.info, s.followed(), history)
		return &uncopied{from: from, progress: b.state.Snapshot, query: s.cfg.Snapshot.Select}, err
	}
	var err error
	if s.rowCounts, err = countRows(ctx, s.srv, tablesOf(b.state.Snapshot)); err != nil {
		return err
	}
	b.copy, err = s.views().openView(ctx, s.srv, left)
	return err
}

// again is the beginning with a tracker of its own.
func (b *startPoint) again(info source.ServerInfo, followed []schema.Option, history []*schema.Table) (*startPoint, error) {
	from := *b
	from.tracker = newTracker(info, followed...)
	if err := from.tracker.Restore(history, b.state.Schema); err != nil {
		return nil, fmt.Errorf("restore table versions: %w", err)
	}
	return &from, nil
}

// startCopy opens the first view of a copy, for tables that were just loaded. The
// stream begins with it.
func (s *session) startCopy(ctx context.Context, b *startPoint) (err error) {
	if err := retry.Sleep(ctx, s.cfg.Snapshot.Delay); err != nil {
		return err
	}
	left := &uncopied{from: b, loaded: true, query: s.cfg.Snapshot.Select}
	if left.progress, err = s.toCopy(ctx, b.tracker); err != nil {
		return err
	}
	if b.copy, err = s.views().openView(ctx, s.srv, func() (*uncopied, error) { return left, nil }); err != nil {
		return err
	}
	b.state.Position, b.state.Snapshot = now(b.copy.low), b.copy.progress
	b.found = b.copy.low.Position
	return nil
}
