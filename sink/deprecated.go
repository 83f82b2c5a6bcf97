package sink

import (
	"context"
	"io"

	"cdcd/event"
	"cdcd/sink/kafka"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// Finding has moved.
//
// Deprecated: use [event.Finding].
type Finding = event.Finding

// These have moved.
//
// Deprecated: use the same names in package target.
type (
	Claim          = target.Claim
	Destination    = target.Destination
	Grant          = target.Grant
	Needs          = target.Needs
	Owner          = target.Owner
	PartitionError = target.PartitionError
	Peeked         = target.Peeked
	Report         = target.Report
	StateRecord    = target.StateRecord
	TableRecord    = target.TableRecord
	TooLargeError  = target.TooLargeError
)

// These have moved.
//
// Deprecated: use the same names in package target.
var (
	ErrMax      = target.ErrMax
	ErrNotOwner = target.ErrNotOwner
)

// ResetCommand has moved.
//
// Deprecated: use [target.ResetCommand].
func ResetCommand(connector, to string) string { return target.ResetCommand(connector, to) }

// StateTopic has moved.
//
// Deprecated: use [target.StateTopic].
func StateTopic(connector string) string { return target.StateTopic(connector) }

// These have moved.
//
// Deprecated: use the same names in package stdout.
type (
	Options = stdout.Options
	Stdout  = stdout.Stdout
)

// NewStdout has moved.
//
// Deprecated: use [stdout.New].
func NewStdout(w io.Writer, o Options) *Stdout { return stdout.New(w, o) }

// These have moved.
//
// Deprecated: use the same names in package kafka.
type (
	Brokers       = kafka.Brokers
	Class         = kafka.Class
	Compression   = kafka.Compression
	Config        = kafka.Config
	Events        = kafka.Events
	Failure       = kafka.Failure
	Kafka         = kafka.Kafka
	ProduceError  = kafka.ProduceError
	Produced      = kafka.Produced
	Reader        = kafka.Reader
	ResolveError  = kafka.ResolveError
	SASL          = kafka.SASL
	Step          = kafka.Step
	TopicDefaults = kafka.TopicDefaults
	Transactional = kafka.Transactional
	TxnConfig     = kafka.TxnConfig
	TxnError      = kafka.TxnError
)

// These have moved.
//
// Deprecated: use the same names in package kafka.
const (
	ModeExactlyOnce = kafka.ModeExactlyOnce
	Done            = kafka.Done
	Retry           = kafka.Retry
	Refresh         = kafka.Refresh
	Once            = kafka.Once
	Renew           = kafka.Renew
	Resolve         = kafka.Resolve
	Fatal           = kafka.Fatal
	None            = kafka.None
	Gzip            = kafka.Gzip
	Snappy          = kafka.Snappy
	LZ4             = kafka.LZ4
	Zstd            = kafka.Zstd
	Write           = kafka.Write
	WriteTxn        = kafka.WriteTxn
	Coordinate      = kafka.Coordinate
	EndTxn          = kafka.EndTxn
	EndTxn2         = kafka.EndTxn2
)

// These have moved.
//
// Deprecated: use the same names in package kafka.
var (
	ErrAborted         = kafka.ErrAborted
	ErrClosed          = kafka.ErrClosed
	ErrDeliveryTimeout = kafka.ErrDeliveryTimeout
	ErrForeignState    = kafka.ErrForeignState
	ErrMissingTopic    = kafka.ErrMissingTopic
	ErrNoTopic         = kafka.ErrNoTopic
	ErrOversize        = kafka.ErrOversize
	ErrStateTopic      = kafka.ErrStateTopic
	ErrTooOld          = kafka.ErrTooOld
	ErrUnfinished      = kafka.ErrUnfinished
)

// Classify has moved.
//
// Deprecated: use [kafka.Classify].
func Classify(step Step, err error) Class { return kafka.Classify(step, err) }

// ClusterID has moved.
//
// Deprecated: use [kafka.ClusterID].
func ClusterID(ctx context.Context, c Config) (string, error) { return kafka.ClusterID(ctx, c) }

// Examine has moved.
//
// Deprecated: use [kafka.Examine].
func Examine(ctx context.Context, c TxnConfig, n Needs) Report { return kafka.Examine(ctx, c, n) }

// NewReader has moved.
//
// Deprecated: use [kafka.NewReader].
func NewReader(c Config, topic string) (*Reader, error) { return kafka.NewReader(c, topic) }

// Open has moved.
//
// Deprecated: use [kafka.Open].
func Open(ctx context.Context, c Config) (*Kafka, error) { return kafka.Open(ctx, c) }

// OpenTransactional has moved.
//
// Deprecated: use [kafka.OpenTransactional].
func OpenTransactional(ctx context.Context, c TxnConfig) (*Transactional, error) {
	return kafka.OpenTransactional(ctx, c)
}

// ParseCompression has moved.
//
// Deprecated: use [kafka.ParseCompression].
func ParseCompression(name string) (Compression, error) { return kafka.ParseCompression(name) }

// ParseProperties has moved.
//
// Deprecated: use [kafka.ParseProperties].
func ParseProperties(prefix string, props map[string]string) (Config, error) {
	return kafka.ParseProperties(prefix, props)
}

// Peek has moved.
//
// Deprecated: use [kafka.Peek].
func Peek(ctx context.Context, c TxnConfig) (Peeked, error) { return kafka.Peek(ctx, c) }

// ReadProperties has moved.
//
// Deprecated: use [kafka.ReadProperties].
func ReadProperties(prefix string, props map[string]string, resolve func(string) (string, error)) (Config, error) {
	return kafka.ReadProperties(prefix, props, resolve)
}

// Refused has moved.
//
// Deprecated: use [kafka.Refused].
func Refused(err error) bool { return kafka.Refused(err) }

// Unauthorized has moved.
//
// Deprecated: use [kafka.Unauthorized].
func Unauthorized(err error) bool { return kafka.Unauthorized(err) }
