package monitor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/internal/problem/stall"
	"cdcd/schema"
	"cdcd/source"
)

const (
	// interval is the period of the checks of a database server.
	interval     = 10 * time.Second
	queueTimeout = 30 * time.Second
	checkTimeout = 15 * time.Second
	// maxLoginBackoff limits the growing delay after a failed login.
	maxLoginBackoff = time.Hour
	// repeatInterval is how often a problem that persists is logged again.
	repeatInterval = time.Hour
)

// Status is the result of checking a database server's replication and binlog retention. It
// contains no secrets and no row values.
type Status struct {
	Channels       []Channel
	Member         *Member   // nil unless the server is known to be in a group
	Standbys       *Standbys // nil unless the connector has checked its list of servers
	HasGroup       bool      // Group Replication is configured; unlike Member, this needs no privilege
	ReadOnly       bool
	FilteredTables int
	FilteredNames  string // the first few filtered tables
	Server         string // the checked server, if the connector has a list
	// Purge predicts when the server may purge a binlog file that the connector needs. It is
	// nil if unknown. A failed check keeps the previous value.
	Purge    *Purge
	Problems []*Problem

	ReplicationChecked, RetentionChecked bool

	rules []func(schema.ID) string // the filters of each channel; nil if a channel has none
}

// Standbys describes the servers of a list that the connector does not use.
type Standbys struct {
	Candidates int    // the number that could replace the current server
	Reasons    string // why the others could not
}

// Failover is the state of a running connector that has a list of servers.
type Failover struct {
	Server   string    // the chosen server's host:port
	Standbys *Standbys // nil until they have been checked
}

// HasFilters reports whether Excludes can return true.
func (s *Status) HasFilters() bool { return len(s.rules) > 0 }

// Excludes reports whether the filters of every replication channel exclude a table.
func (s *Status) Excludes(id schema.ID) bool {
	return s.HasFilters() && !slices.ContainsFunc(s.rules, func(option func(schema.ID) string) bool { return option(id) == "" })
}

// Replication summarizes the server's replication channels and group membership as "running",
// "stopped", "none" or "unknown".
func (s *Status) Replication() string {
	switch {
	case slices.ContainsFunc(s.Channels, func(c Channel) bool { return !c.Running() }), s.MemberFault() != "":
		return "stopped"
	case len(s.Channels) > 0, s.Member != nil:
		return "running"
	case s.ReplicationChecked:
		return "none"
	}
	return "unknown"
}

// SelectProblems returns at most limit problems. It first omits replication warnings, because a
// server with many channels has many of them.
func (s *Status) SelectProblems(limit int) []*Problem {
	if len(s.Problems) <= limit {
		return s.Problems
	}
	var binlog, failing, others []*Problem
	for _, p := range s.Problems {
		switch impact := p.Impact(); {
		case impact.Link == status.BinlogLink:
			binlog = append(binlog, p)
		case impact.Health == status.Failing:
			failing = append(failing, p)
		default:
			others = append(others, p)
		}
	}
	return slices.Concat(binlog, failing, others)[:limit]
}

// Problem is a condition of the database server that needs an operator's attention, such as
// stopped replication.
type Problem struct {
	event.Finding
	// Blocking means that changes of captured tables do not reach the server's binlog now.
	Blocking bool

	key string // identifies the problem across checks, even if its text changes
}

// Impact returns the link that the problem affects, and the health of that link.
func (p *Problem) Impact() status.Impact {
	i := status.Impact{Link: status.ReplicaLink, Health: status.Warning, Code: p.Code}
	switch kind, _, _ := strings.Cut(p.key, " "); {
	case kind == "purged", kind == "unreadable", p.key == "purge now":
		i.Link, i.Health = status.BinlogLink, status.Failing
	case kind == "purge", kind == "size", kind == "rds":
		i.Link = status.BinlogLink
	case kind == "failed":
		i.Health = status.Unknown
	case kind == "unlogged", p.Blocking && kind != "lag":
		i.Health = status.Failing
	}
	return i
}

func (p *Problem) withFix(text string) *Problem {
	p.Fix = text
	return p
}

func (p *Problem) markBlocking() { p.Blocking = true }

// Config is the part of a connector's configuration that the checks need.
type Config struct {
	Name    string // the connector's name, for suggested commands
	Source  source.Config
	Streams bool // the connector reads the binlog
	Filter  Filter
}

// Filter selects the captured tables. The filter of connector/config implements it.
type Filter interface {
	Table(schema.ID) bool
	Signals(schema.ID) bool
	HasIncludeList() bool
	HasContract(schema.ID) bool
	MissingPrintable(tables []schema.ID) []schema.ID
}

// Connector provides a connector's configuration and position to a [Monitor].
type Connector interface {
	// Config returns the connector's current configuration. If refresh is true, as after a
	// failed login, it must resolve ${...} references again.
	Config(refresh bool) (*Config, error)
	// Position returns the connector's stored binlog position, which is zero before its first
	// start.
	Position() event.Position
	// Frontier returns the position after which the connector depends on the server's binlog: the
	// end of the archived range, or else Position. It returns false if that is unknown.
	Frontier() (pos event.Position, known bool)
	// ArchiveError returns the reason why the archive may cover more than Frontier reports, or nil.
	ArchiveError() error
	// Failover returns the zero value unless the connector runs on this node with a list of servers.
	Failover() Failover
}

// Monitor periodically checks the replication and binlog retention of one connector's database
// server.
type Monitor struct {
	connector Connector
	limiter   *Limiter
	log       *zap.Logger
	status    atomic.Pointer[Status]
	wake      chan struct{}

	// The remaining fields are accessed only by Run, and by the round that it waits for.
	task    *stall.Task
	cfg     *Config
	target  target
	server  string // the address of the server that was last checked
	login   loginState
	tables  tableList
	history fileHistory
	logged  map[string]loggedProblem
}

// loginState holds the backoff after failed database logins. The backoff avoids frequent calls
// to a secret store, and repeated attempts with a wrong password, which could lock the account.
// A successful login resets it.
type loginState struct {
	err     error
	backoff time.Duration
	next    time.Time // when to reload credentials and retry a rejected login
}

// recordResult resets the backoff after a success, and extends it if an attempt that was due failed.
func (l *loginState) recordResult(err error, due bool) {
	l.err = err
	switch {
	case err == nil:
		*l = loginState{}
	case due:
		l.backoff = min(max(2*l.backoff, interval), maxLoginBackoff)
		l.next = time.Now().Add(l.backoff)
	}
}

type loggedProblem struct {
	text string
	at   time.Time
}

// New returns a monitor that has not checked anything yet. A node's monitors share one limiter.
func New(c Connector, limiter *Limiter, log *zap.Logger) *Monitor {
	return &Monitor{connector: c, limiter: limiter, log: log, wake: make(chan struct{}, 1)}
}

// Status returns the latest result, which must not be modified. It is nil before the first
// check, and for a connector that does not read the binlog.
func (m *Monitor) Status() *Status { return m.status.Load() }

// Run checks the server periodically until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	m.task = stall.New(ctx, stall.ServerCheck, "")
	for ctx.Err() == nil {
		m.updateStatus(ctx)
		select {
		case <-time.After(m.target.untilDue(time.Now())):
		case <-m.wake:
			m.login.backoff, m.login.next = 0, time.Time{}
		case <-ctx.Done():
		}
	}
}

// CheckNow triggers an immediate check of the server, skipping any login backoff. It does not
// wait for the check.
func (m *Monitor) CheckNow() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

func (m *Monitor) updateStatus(ctx context.Context) {
	var c *checker
	var err error
	m.task.Wait(source.ErrNoResponse)
	for c == nil || (c.interrupted && ctx.Err() == nil) {
		c = &checker{tables: &m.tables, status: &Status{}}
		if last := m.Status(); last != nil {
			c.status.Purge = last.Purge
		}
		c.frontier, c.frontierKnown = m.connector.Frontier()
		err = catchPanic(func() error { return m.inspectServer(ctx, c) })
	}
	m.task.Report(err)
	if panicked, ok := errors.AsType[*panics.Error](err); ok {
		m.log.Error("the check of the database server failed", zap.Error(panicked), zap.String("stack", panicked.Stack))
	}
	switch {
	case ctx.Err() != nil:
		return
	case err == nil && !m.cfg.Streams:
		m.status.Store(nil)
		return
	case err != nil:
		c.addProblem("server.check-failed", "failed", "cannot check replication and binlog retention: %v", err)
	}
	c.addStandbys(m.connector.Failover().Standbys)
	c.warnOfPurge(c.frontier, m.connector.ArchiveError())
	m.status.Store(c.status)
	m.logChanges(c.status.Problems, err == nil)
}

// loadConfig updates m.cfg. It returns the last error while a rejected login or an invalid
// configuration is backing off.
func (m *Monitor) loadConfig(due bool) error {
	if !due && (m.cfg == nil || errors.Is(m.login.err, source.ErrAccess)) {
		return m.login.err
	}
	cfg, err := m.connector.Config(due && m.login.err != nil)
	if cfg != m.cfg {
		m.cfg, m.tables = cfg, tableList{}
	}
	return err
}

// chooseTarget returns the connector's server. In a list, that is the stored position's server.
// Galera nodes share their ID, so the search begins with the running connector's choice.
func (m *Monitor) chooseTarget() target {
	cfg := m.cfg.Source
	if cfg.List == nil {
		return target{login: cfg}
	}
	first := cmp.Or(m.connector.Failover().Server, m.server)
	if i := slices.IndexFunc(cfg.List.Endpoints, func(e source.Endpoint) bool { return e.String() == first }); i >= 0 {
		cfg.Host, cfg.Port = cfg.List.Endpoints[i].Host, cfg.List.Endpoints[i].Port
	}
	return target{cfg, m.connector.Position().Server}
}

// inspectServer checks the server, if the connector reads the binlog.
func (m *Monitor) inspectServer(ctx context.Context, c *checker) (err error) {
	due := time.Until(m.login.next) < interval/2 // the backoff ends at the nearest periodic check
	if err := m.loadConfig(due); err != nil || !m.cfg.Streams {
		m.login.recordResult(err, due)
		return err
	}
	m.target = m.chooseTarget()
	c.interrupted, err = m.limiter.runCheck(ctx, m.target, func(ctx context.Context, server *connection, err error) error {
		m.login.recordResult(err, due)
		if err != nil {
			return err
		}
		return m.runChecks(ctx, c, server)
	})
	return err
}

func (m *Monitor) runChecks(ctx context.Context, c *checker, server *connection) (err error) {
	if address := server.login.Address(); address != m.server {
		m.server, m.tables = address, tableList{}
	}
	c.cfg, c.server = m.cfg, server
	if c.cfg.Source.List != nil {
		c.status.Server = m.server
	}
	if c.info, err = server.inspect(ctx); err != nil {
		return err
	}
	if err := c.readVariables(ctx); err != nil {
		return err
	}
	err = c.checkReplication(ctx)
	// The connector checks log_replica_updates only at startup, so it misses replication that
	// is started later.
	if len(c.status.Channels) > 0 && !c.info.LogsReplicated {
		c.addProblem("replication.unlogged", "unlogged", "log_replica_updates (log_slave_updates) is OFF, so replicated changes are not published").
			withFix(c.info.Host().Configure("enable log_replica_updates (log_slave_updates)"))
	}
	return errors.Join(err, m.checkFrontier(ctx, c))
}

// checkFrontier checks the retention of the binlog after the connector's frontier. If that part is
// purged, it checks again, because the frontier may have advanced before the purge.
func (m *Monitor) checkFrontier(ctx context.Context, c *checker) error {
	pos, known := c.frontier, c.frontierKnown
	for range 3 {
		if !known || pos.IsZero() {
			c.status.Purge, c.status.RetentionChecked = nil, known
			break
		}
		c.frontier = pos
		if err := c.checkRetention(ctx, pos, &m.history); err != nil || c.status.Purge == nil || c.status.Purge.file != "" {
			return err
		}
		if pos, known = m.connector.Frontier(); known && pos.String() == c.frontier.String() {
			break
		}
		clear(c.server.results) // they may end before pos
	}
	return nil
}

// logChanges logs problems that are new or resolved since the last check. If the check was
// incomplete, a missing problem is not treated as resolved.
func (m *Monitor) logChanges(problems []*Problem, complete bool) {
	current := map[string]loggedProblem{}
	for _, p := range problems {
		entry, known := m.logged[p.key]
		if !known || time.Since(entry.at) >= repeatInterval {
			entry = loggedProblem{p.Text, time.Now()}
			fix := zap.Skip()
			if p.Fix != "" {
				fix = zap.String("fix", p.Fix)
			}
			m.log.Warn(p.Text, fix)
		}
		current[p.key] = entry
	}
	for key, entry := range m.logged {
		switch _, persists := current[key]; {
		case persists:
		case complete:
			m.log.Info("an earlier warning no longer applies", zap.String("warning", entry.text))
		default:
			current[key] = entry
		}
	}
	m.logged = current
}

// CheckReplication checks the replication of a server once. It ignores cfg.Source and cfg.Streams.
func CheckReplication(ctx context.Context, server *source.Server, info source.ServerInfo, cfg *Config) *Status {
	c := &checker{cfg: cfg, server: &connection{server: server}, info: info, tables: &tableList{}, status: &Status{}}
	err := c.readVariables(ctx)
	if err == nil {
		err = c.checkReplication(ctx)
	}
	if err != nil {
		c.addProblem("server.check-failed", "failed", "cannot check replication: %v", err)
	}
	return c.status
}

// checker holds the connection and the results of one check.
type checker struct {
	cfg       *Config
	server    *connection
	info      source.ServerInfo
	variables map[string]string
	tables    *tableList
	status    *Status

	frontier      event.Position // read before the server's results, so that they include it
	frontierKnown bool
	interrupted   bool // the round has ended without a result for this check
}

// readVariables reads the global server variables that the checks need in addition to
// [source.ServerInfo].
func (c *checker) readVariables(ctx context.Context) error {
	rows, err := c.server.Query(ctx, "SHOW GLOBAL VARIABLES WHERE Variable_name IN "+
		"('read_only', 'gtid_slave_pos', 'group_replication_group_name', 'max_binlog_total_size', 'binlog_space_limit')")
	c.variables = map[string]string{}
	for _, row := range rows {
		c.variables[row[0].String] = row[1].String
	}
	c.status.ReadOnly = cmp.Or(c.variables["read_only"], "OFF") != "OFF"
	return err
}

// addStandbys records the running connector's check of its other servers. s may be nil.
func (c *checker) addStandbys(s *Standbys) {
	c.status.Standbys = s
	if s != nil && s.Candidates == 0 {
		c.addProblem("failover.no-standby", "standbys", "no other server in database.hostname could take over. %s", s.Reasons).
			withFix("repair one of these servers before the current one fails (missing GTIDs can also be writes on the current replica)")
	}
}

func (c *checker) addProblem(code problem.Code, key, format string, args ...any) *Problem {
	p := &Problem{Finding: event.Finding{Text: fmt.Sprintf(format, args...), Code: code}, key: key}
	c.status.Problems = append(c.status.Problems, p)
	return p
}
