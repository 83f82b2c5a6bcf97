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

// Claim has moved.
//
// Deprecated: use [target.Claim].
type Claim = target.Claim

// Destination has moved.
//
// Deprecated: use [target.Destination].
type Destination = target.Destination

// Grant has moved.
//
// Deprecated: use [target.Grant].
type Grant = target.Grant

// Needs has moved.
//
// Deprecated: use [target.Needs].
type Needs = target.Needs

// Owner has moved.
//
// Deprecated: use [target.Owner].
type Owner = target.Owner

// PartitionError has moved.
//
// Deprecated: use [target.PartitionError].
type PartitionError = target.PartitionError

// Peeked has moved.
//
// Deprecated: use [target.Peeked].
type Peeked = target.Peeked

// Report has moved.
//
// Deprecated: use [target.Report].
type Report = target.Report

// StateRecord has moved.
//
// Deprecated: use [target.StateRecord].
type StateRecord = target.StateRecord

// TableRecord has moved.
//
// Deprecated: use [target.TableRecord].
type TableRecord = target.TableRecord

// TooLargeError has moved.
//
// Deprecated: use [target.TooLargeError].
type TooLargeError = target.TooLargeError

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

// Options has moved.
//
// Deprecated: use [stdout.Options].
type Options = stdout.Options

// Stdout has moved.
//
// Deprecated: use [stdout.Stdout].
type Stdout = stdout.Stdout

// NewStdout has moved.
//
// Deprecated: use [stdout.New].
func NewStdout(w io.Writer, o Options) *Stdout { return stdout.New(w, o) }

// Brokers has moved.
//
// Deprecated: use [kafka.Brokers].
type Brokers = kafka.Brokers

// Class has moved.
//
// Deprecated: use [kafka.Class].
type Class = kafka.Class

// Compression has moved.
//
// Deprecated: use [kafka.Compression].
type Compression = kafka.Compression

// Config has moved.
//
// Deprecated: use [kafka.Config].
type Config = kafka.Config

// Events has moved.
//
// Deprecated: use [kafka.Events].
type Events = kafka.Events

// Failure has moved.
//
// Deprecated: use [kafka.Failure].
type Failure = kafka.Failure

// Kafka has moved.
//
// Deprecated: use [kafka.Kafka].
type Kafka = kafka.Kafka

// ProduceError has moved.
//
// Deprecated: use [kafka.ProduceError].
type ProduceError = kafka.ProduceError

// Produced has moved.
//
// Deprecated: use [kafka.Produced].
type Produced = kafka.Produced

// Reader has moved.
//
// Deprecated: use [kafka.Reader].
type Reader = kafka.Reader

// ResolveError has moved.
//
// Deprecated: use [kafka.ResolveError].
type ResolveError = kafka.ResolveError

// SASL has moved.
//
// Deprecated: use [kafka.SASL].
type SASL = kafka.SASL

// Step has moved.
//
// Deprecated: use [kafka.Step].
type Step = kafka.Step

// TopicDefaults has moved.
//
// Deprecated: use [kafka.TopicDefaults].
type TopicDefaults = kafka.TopicDefaults

// Transactional has moved.
//
// Deprecated: use [kafka.Transactional].
type Transactional = kafka.Transactional

// TxnConfig has moved.
//
// Deprecated: use [kafka.TxnConfig].
type TxnConfig = kafka.TxnConfig

// TxnError has moved.
//
// Deprecated: use [kafka.TxnError].
type TxnError = kafka.TxnError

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
