package connector

import (
	"context"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
	"cdcd/source"
)

// These TLS modes have moved to package source.
//
// Deprecated: use the same names in package source.
const (
	TLSOff        = source.TLSOff
	TLSPreferred  = source.TLSPreferred
	TLSRequired   = source.TLSRequired
	TLSVerifyCA   = source.TLSVerifyCA
	TLSVerifyFull = source.TLSVerifyFull
)

// These errors have moved to package source.
//
// Deprecated: use the same names in package source.
var (
	ErrAccess  = source.ErrAccess
	ErrInClear = source.ErrInClear
	ErrInitial = source.ErrInitial
	ErrNoPlace = source.ErrNoPlace
	ErrNoView  = source.ErrNoView
	ErrReset   = source.ErrReset
	ErrTLS     = source.ErrTLS
)

// Finding has moved.
//
// Deprecated: use [event.Finding].
type Finding = event.Finding

// Grants has moved.
//
// Deprecated: use [source.Grants].
type Grants = source.Grants

// Release has moved.
//
// Deprecated: use [source.Release].
type Release = source.Release

// Server has moved.
//
// Deprecated: use [source.Server].
type Server = source.Server

// ServerInfo has moved.
//
// Deprecated: use [source.ServerInfo].
type ServerInfo = source.ServerInfo

// Servers has moved.
//
// Deprecated: use [source.Servers].
type Servers = source.Servers

// TLS has moved.
//
// Deprecated: use [source.TLS].
type TLS = source.TLS

// TLSMode has moved.
//
// Deprecated: use [source.TLSMode].
type TLSMode = source.TLSMode

// Dial has moved.
//
// Deprecated: use [source.Dial].
func Dial(ctx context.Context, cfg config.Config) (*Server, error) {
	return source.Dial(ctx, cfg.Source())
}

// Beside has moved.
//
// Deprecated: use [source.DialPool].
func Beside(ctx context.Context, cfg config.Config, srv *Server) (Servers, error) {
	return source.DialPool(ctx, cfg.Source(), srv)
}

// Check has moved.
//
// Deprecated: use [source.Check].
func Check(info ServerInfo, cfg config.Config) error {
	return source.Check(info, cfg.Source())
}

// Findings has moved.
//
// Deprecated: use [source.Findings].
func Findings(info ServerInfo, cfg config.Config) []Finding {
	return source.Findings(info, cfg.Source())
}

// Locate has moved.
//
// Deprecated: use [source.Locate].
func Locate(ctx context.Context, cfg config.Config, text string) (event.Position, error) {
	return source.Locate(ctx, cfg.Source(), text)
}

// These have moved.
//
// Deprecated: use the same names in package config.
const (
	Required                   = config.Required
	Requested                  = config.Requested
	Disabled                   = config.Disabled
	FailOversize               = config.FailOversize
	SplitOversize              = config.SplitOversize
	InsertInsert               = config.InsertInsert
	InsertDelete               = config.InsertDelete
	ReadOnlyUnset              = config.ReadOnlyUnset
	ReadOnlyTrue               = config.ReadOnlyTrue
	ReadOnlyFalse              = config.ReadOnlyFalse
	Initial                    = config.Initial
	InitialOnly                = config.InitialOnly
	Always                     = config.Always
	NoData                     = config.NoData
	Recovery                   = config.Recovery
	WhenNeeded                 = config.WhenNeeded
	ConfigurationBased         = config.ConfigurationBased
	LockingUnset               = config.LockingUnset
	LockingNone                = config.LockingNone
	LockingMinimal             = config.LockingMinimal
	LockingExtended            = config.LockingExtended
	LockingPercona             = config.LockingPercona
	LockingPerconaNoTableLocks = config.LockingPerconaNoTableLocks
	OrderOfList                = config.OrderOfList
	SmallestFirst              = config.SmallestFirst
	LargestFirst               = config.LargestFirst
	KeylessExactlyOnce         = config.KeylessExactlyOnce
	KeylessAtLeastOnce         = config.KeylessAtLeastOnce
	FailOnFailure              = config.FailOnFailure
	WarnOnFailure              = config.WarnOnFailure
	SkipOnFailure              = config.SkipOnFailure
)

// Based has moved.
//
// Deprecated: use [config.Based].
type Based = config.Based

// Config has moved.
//
// Deprecated: use [config.Config].
type Config = config.Config

// Delivery has moved.
//
// Deprecated: use [config.Delivery].
type Delivery = config.Delivery

// FailureMode has moved.
//
// Deprecated: use [config.FailureMode].
type FailureMode = config.FailureMode

// Filter has moved.
//
// Deprecated: use [config.Filter].
type Filter = config.Filter

// HeartbeatConfig has moved.
//
// Deprecated: use [config.HeartbeatConfig].
type HeartbeatConfig = config.HeartbeatConfig

// Keyless has moved.
//
// Deprecated: use [config.Keyless].
type Keyless = config.Keyless

// Locking has moved.
//
// Deprecated: use [config.Locking].
type Locking = config.Locking

// NotificationConfig has moved.
//
// Deprecated: use [config.NotificationConfig].
type NotificationConfig = config.NotificationConfig

// Oversize has moved.
//
// Deprecated: use [config.Oversize].
type Oversize = config.Oversize

// ReadOnly has moved.
//
// Deprecated: use [config.ReadOnly].
type ReadOnly = config.ReadOnly

// RowOrder has moved.
//
// Deprecated: use [config.RowOrder].
type RowOrder = config.RowOrder

// SchemaChangeConfig has moved.
//
// Deprecated: use [config.SchemaChangeConfig].
type SchemaChangeConfig = config.SchemaChangeConfig

// SignalConfig has moved.
//
// Deprecated: use [config.SignalConfig].
type SignalConfig = config.SignalConfig

// SignalTopic has moved.
//
// Deprecated: use [config.SignalTopic].
type SignalTopic = config.SignalTopic

// SinkOverrides has moved.
//
// Deprecated: use [config.SinkOverrides].
type SinkOverrides = config.SinkOverrides

// SnapshotConfig has moved.
//
// Deprecated: use [config.SnapshotConfig].
type SnapshotConfig = config.SnapshotConfig

// SnapshotMode has moved.
//
// Deprecated: use [config.SnapshotMode].
type SnapshotMode = config.SnapshotMode

// Sources has moved.
//
// Deprecated: use [config.Sources].
type Sources = config.Sources

// Watermarks has moved.
//
// Deprecated: use [config.Watermarks].
type Watermarks = config.Watermarks

// ParseConfig has moved.
//
// Deprecated: use [config.Parse].
func ParseConfig(name string, props map[string]string) (Config, []property.Warning, error) {
	return config.Parse(name, props)
}

// These have moved.
//
// Deprecated: use the same names in package incremental.
var (
	ErrBusy         = incremental.ErrBusy
	ErrNotStreaming = incremental.ErrNotStreaming
	ErrUnsettled    = incremental.ErrUnsettled
)

// TopicOpener has moved.
//
// Deprecated: use [incremental.TopicOpener].
type TopicOpener = incremental.TopicOpener

// KafkaTopics has moved.
//
// Deprecated: use [incremental.KafkaTopics].
func KafkaTopics(base kafka.Config) TopicOpener { return incremental.KafkaTopics(base) }

// Standing was renamed.
//
// Deprecated: use [Offsets].
type Standing = Offsets

// Turns was renamed.
//
// Deprecated: use [Limiter].
type Turns = Limiter

// NewTurns was renamed.
//
// Deprecated: use [NewLimiter].
func NewTurns() Turns { return NewLimiter() }

// Hooks has moved.
//
// Deprecated: use [target.Hooks].
type Hooks = target.Hooks

// KafkaSink returns an opener of Kafka sinks.
//
// Deprecated: use [config.Config.KafkaTarget].
func KafkaSink(base kafka.Config, cluster string) SinkOpener {
	var known kafka.Clusters
	return func(ctx context.Context, cfg config.Config, h Hooks) (Sink, error) {
		return cfg.KafkaTarget(base, cluster, &known).Open(ctx, h)
	}
}

// Examine checks a connector that writes to Kafka.
//
// Deprecated: use [ExamineWith].
func Examine(ctx context.Context, cfg config.Config, base kafka.Config, cluster string) []CheckResult {
	return ExamineWith(ctx, cfg, cfg.KafkaTarget(base, cluster, nil))
}

// Watched is a Sink that can fail while it is idle.
//
// Deprecated: implement [target.Sink].
type Watched interface {
	// Wait returns the sink's error when it fails, or nil if ctx ends first.
	Wait(ctx context.Context) error
}

// Grouper is a Sink that combines commits while there is a backlog.
//
// Deprecated: implement [target.Transactional].
type Grouper interface {
	// CommitWithNext is like Commit, but indicates that another commit follows shortly.
	CommitWithNext(ctx context.Context, s event.State) error
}

// Historian is a Sink that stores the schema history with the records, so that the history can
// be restored if raft loses it.
//
// Deprecated: implement [target.Transactional].
type Historian interface {
	// PutTables adds table versions to the next Commit.
	PutTables(tables []target.TableRecord)
	// Tables returns the stored table versions in commit order.
	Tables(ctx context.Context) ([]target.TableRecord, error)
}

// Splitter is a Sink that can commit a source transaction in parts, to stay within the Kafka
// transaction timeout.
//
// Deprecated: implement [target.Transactional].
type Splitter interface {
	// Offer proposes s as a resume point inside a transaction, after all records appended so
	// far. It reports whether the sink commits s.
	Offer(s event.State) bool
}

// Atomic is a Sink that discards uncommitted records when it is closed.
//
// Deprecated: implement [target.Transactional].
type Atomic interface {
	// Abort closes the sink and discards everything after the last committed state.
	Abort(ctx context.Context) error
}

// adaptSink converts s to a [target.Sink], with defaults for the methods that an older
// implementation lacks. It also reports whether s commits records and positions atomically. A
// type assertion cannot determine that, because the adapter always implements
// [target.Transactional].
func adaptSink(s Sink) (_ target.Sink, atomic bool) {
	switch s := s.(type) {
	case target.Transactional:
		return s, true
	case Atomic, Grouper, Historian, Splitter:
	case target.Sink:
		return s, false
	}
	_, atomic = s.(Atomic)
	return legacySink{s}, atomic
}

// legacySink adapts an older sink to [target.Transactional]. Each method calls the sink's own
// method if there is one, and otherwise uses a default.
type legacySink struct{ Sink }

var _ target.Transactional = legacySink{}

func (l legacySink) Wait(ctx context.Context) error {
	if s, ok := l.Sink.(Watched); ok {
		return s.Wait(ctx)
	}
	<-ctx.Done()
	return nil
}

func (l legacySink) Examine(ctx context.Context, n target.Needs) target.Report {
	if s, ok := l.Sink.(target.Examiner); ok {
		return s.Examine(ctx, n)
	}
	return target.Report{}
}

func (l legacySink) CommitWithNext(ctx context.Context, state event.State) error {
	if s, ok := l.Sink.(Grouper); ok {
		return s.CommitWithNext(ctx, state)
	}
	return l.Commit(ctx, state)
}

func (l legacySink) Offer(state event.State) bool {
	s, ok := l.Sink.(Splitter)
	return ok && s.Offer(state)
}

func (l legacySink) PutTables(tables []target.TableRecord) {
	if s, ok := l.Sink.(Historian); ok {
		s.PutTables(tables)
	}
}

func (l legacySink) Tables(ctx context.Context) ([]target.TableRecord, error) {
	if s, ok := l.Sink.(Historian); ok {
		return s.Tables(ctx)
	}
	return nil, nil
}

func (l legacySink) Abort(context.Context) error { return l.Close() }

// Encoder compiles the record encoding of a table; *format.Encoder implements it.
//
// Deprecated: nothing in this package accepts an Encoder.
type Encoder interface {
	Plan(t *schema.Table) (format.Plan, error)
}

// Examined is the former name of [CheckResult].
//
// Deprecated: use [CheckResult].
type Examined = CheckResult

// LaterError is the former name of [DeferredBuildError].
//
// Deprecated: use [DeferredBuildError].
type LaterError = DeferredBuildError

// Notified is the former name of [Notification].
//
// Deprecated: use [Notification].
type Notified = Notification
